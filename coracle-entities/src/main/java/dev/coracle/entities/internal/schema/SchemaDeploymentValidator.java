package dev.coracle.entities.internal.schema;

import dev.coracle.effects.SchemaRecordingStateMachine.SchemaStore;
import dev.coracle.entities.Entities;
import dev.coracle.entities.internal.format.EventSchemaHistory;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks an entity type's current schemas against the recorded ones, to decide whether a host may start and whether a
 * replica may lead its shard. Thread-safe.
 */
public final class SchemaDeploymentValidator {
    static final int UNKNOWN_LEVEL = 0;

    private static final Logger LOG = LoggerFactory.getLogger(Entities.class);

    private final SchemaVersion own;
    private final ShardEventSchemas events;

    /** The host's data directory, or null in unit tests. */
    private @Nullable DataDirectorySchemaHistory directory;

    // These fields cache the last check of whether the schemas allow this replica to lead. Every status request repeats
    // that check.
    private @Nullable RecordedSchemas checked;
    private int checkedLevel;
    private String problem = "";

    SchemaDeploymentValidator(SchemaVersion own, ShardEventSchemas events) {
        this.events = events;
        this.own = own;
    }

    public synchronized void setStore(SchemaStore store) {
        directory = new DataDirectorySchemaHistory(own, store);
        events.setPublishedTopics(store.topics());
    }

    /** Returns the schema change that keeps the host from starting, or the empty string if there is none. */
    public synchronized String startProblem(int level) {
        // A host without replicas can skip the schema check, unless the cluster still allows Coracle releases that
        // predate schema IDs. Such a release could misread the calls that this host sends.
        if (directory == null || (directory.hasNoReplicas() && level >= SchemaTaggedValue.LEVEL)) {
            return "";
        }
        RecordedSchemas last;
        try {
            last = directory.lastVersion();
        } catch (RuntimeException e) {
            directory.warnUnreadable("schemas", e);
            return "";
        }
        // A release that has lost its SchemaRevision annotations may have the ID of a retired version.
        // Only the start is refused, so that older hosts keep leading if a migration runs during a rollout.
        SchemaChangeCheck check = new SchemaChangeCheck(last);
        return describe(
                check,
                level,
                directory.hasRunOwnVersion() && check.retiredRevisions().isEmpty());
    }

    /**
     * Returns why this replica must not lead its shard, given the shard's recorded schemas. Returns the empty string if
     * it may lead.
     */
    public synchronized String leadershipProblem(RecordedSchemas shard, int level) {
        if (shard.isEmpty() || (shard.equals(checked) && level == checkedLevel)) {
            return shard.isEmpty() ? "" : problem;
        }
        checked = shard;
        checkedLevel = level;
        List<Long> versions = shard.history.versions();
        problem = describe(
                new SchemaChangeCheck(shard, events.changedTopics(), true),
                level,
                versions.contains(own.id) || (directory != null && directory.isRollbackFrom(versions)));
        if (!problem.isEmpty() && own.isNew(problem)) {
            LOG.error("this host does not lead a shard, because {}", problem);
        }
        if (directory != null && problem.isEmpty()) {
            directory.record(shard.history);
        } else if (directory != null && (!directory.hasRunOwnVersion() || shard.history.current() == own.id)) {
            // A release that changes only its events keeps the version ID, but its rollout must stop too.
            directory.store().setUnreadyReason(problem);
        }
        return problem;
    }

    /**
     * Returns the schemas from the schema file of an earlier Coracle release. The result is empty if they are unknown.
     */
    public synchronized RecordedSchemas legacySchemas() {
        return directory == null ? RecordedSchemas.empty(own) : directory.legacySchemas();
    }

    /**
     * Returns a shard's recorded schemas with those of the running application version added. That version must have
     * passed {@code leadershipProblem}.
     */
    public synchronized RecordedSchemas withOwnVersion(RecordedSchemas shard, int level) {
        return (isAccepted() ? new SchemaChangeCheck(shard).withoutUnreadableSchemas() : shard)
                .withOwnVersion(usesTags(shard, level));
    }

    public static boolean usesTags(RecordedSchemas shard, int level) {
        return shard.history.isTagged() || level >= SchemaTaggedValue.LEVEL;
    }

    private boolean isAccepted() {
        return directory != null && directory.store().isAccepted();
    }

    private String describe(SchemaChangeCheck check, int level, boolean isRollback) {
        RecordedSchemas recorded = check.recorded();
        List<String> undeclared =
                new ArrayList<>(isRollback ? check.undeclaredEventChanges() : check.undeclaredChanges());
        List<String> skipped = isRollback ? List.of() : check.missingRevisions().skippedFunctions();
        // A deployed function looks new to an old backup, so a shard only warns.
        if (!check.mayBeBackup()) {
            undeclared.addAll(0, skipped);
        }
        List<String> needTags = usesTags(recorded, level) ? List.of() : check.changesThatNeedTags();
        List<String> sentences = new ArrayList<>(undeclared);
        if (!needTags.isEmpty()) {
            sentences.add("An earlier release of Coracle would misread " + String.join(", ", needTags)
                    + ". Upgrade all hosts with the previous types, run `coracle cluster require --level "
                    + SchemaTaggedValue.LEVEL + "`, and then deploy this change");
        }
        List<String> topics = level == UNKNOWN_LEVEL || level >= EventSchemaHistory.LEVEL
                ? List.of()
                : events.topicsThatNeedTags(recorded, isRollback);
        if (!topics.isEmpty()) {
            sentences.add("Unpublished events of the topics " + topics + " would be misread. Upgrade all"
                    + " hosts with the previous types, run `coracle cluster require --level "
                    + EventSchemaHistory.LEVEL + "`, and then deploy this change. After a restore, run only that"
                    + " command");
        }
        String subject = "the schema of the entity type \"" + own.typeName + "\" has changed. ";
        if (sentences.isEmpty()) {
            if (!isRollback) {
                skipped.forEach(own::warnOfMisreading);
                check.assumedRenames().forEach(text -> own.warnOnce(subject + text));
                check.outdatedBackups().forEach(text -> own.warnOnce(subject + text));
            }
            return "";
        }
        List<Long> versions = recorded.history.versions();
        String advice = undeclared.isEmpty() || versions.indexOf(recorded.history.current()) == versions.size() - 1
                ? ""
                : "After a rollback, first run `coracle entities migrate " + own.typeName + "` with the version that"
                        + " you rolled back to, which retires the undone release's schemas. If this error persists: ";
        String text = subject + advice + String.join(". ", sentences);
        if (isAccepted()) {
            own.warnOnce("acceptCodecShape accepts that " + text);
            return "";
        }
        return directory == null || (undeclared.isEmpty() && topics.isEmpty())
                ? text
                : text + ". If no stored value or message is affected, you can instead "
                        + directory.store().acceptAdvice();
    }
}
