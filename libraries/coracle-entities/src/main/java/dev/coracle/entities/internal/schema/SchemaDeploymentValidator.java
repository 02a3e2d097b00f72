package dev.coracle.entities.internal.schema;

import dev.coracle.entities.internal.format.EntityConstants;
import dev.coracle.entities.internal.format.EventSchemaHistory;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.internal.foundation.extension.SchemaRecordingStateMachine.SchemaStore;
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
    private static final Logger LOG = LoggerFactory.getLogger(EntityConstants.LOGGER_NAME);

    private final SchemaVersion own;
    private final ShardEventSchemas events;

    /** The host's data directory, or null in unit tests. */
    private @Nullable DataDirectorySchemaHistory directory;

    // These fields cache the last check of whether the schemas allow this replica to lead. Every status request repeats
    // that check.
    private @Nullable RecordedSchemas checked;
    private String problem = "";

    SchemaDeploymentValidator(SchemaVersion own, ShardEventSchemas events) {
        this.events = events;
        this.own = own;
    }

    public synchronized void setStore(SchemaStore store) {
        directory = new DataDirectorySchemaHistory(own, store);
        events.setStore(store);
    }

    /**
     * Returns the schema change that keeps the host from starting, or the empty string if there is none.
     *
     * @param level the data directory's level. Values below level 9 and events below level 10 were stored without their
     *     schemas, which the shards must record before the types change
     */
    public synchronized String startProblem(int level) {
        if (directory == null || directory.hasNoReplicas()) {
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
        boolean isRollback =
                directory.hasRunOwnVersion() && check.retiredRevisions().isEmpty();
        List<String> untagged = new ArrayList<>();
        if (level < SchemaTaggedValue.LEVEL && !last.history.isTagged()) {
            untagged.addAll(check.changesThatNeedTags());
        }
        if (level < EventSchemaHistory.LEVEL && !isRollback) {
            events.topicsWithNewFunctions(last).forEach(topic -> untagged.add("the events of the topic " + topic));
        }
        return describe(check, untagged, isRollback);
    }

    /**
     * Returns why this replica must not lead its shard, given the shard's recorded schemas. Returns the empty string if
     * it may lead.
     */
    public synchronized String leadershipProblem(RecordedSchemas shard) {
        if (shard.isEmpty() || shard.equals(checked)) {
            return shard.isEmpty() ? "" : problem;
        }
        checked = shard;
        List<Long> versions = shard.history.versions();
        problem = describe(
                new SchemaChangeCheck(shard, events.changedTopics(), true),
                List.of(),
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
    public synchronized RecordedSchemas withOwnVersion(RecordedSchemas shard) {
        return (isAccepted() ? new SchemaChangeCheck(shard).withoutUnreadableSchemas() : shard).withOwnVersion(true);
    }

    private boolean isAccepted() {
        return directory != null && directory.store().isAccepted();
    }

    private String describe(SchemaChangeCheck check, List<String> untagged, boolean isRollback) {
        RecordedSchemas recorded = check.recorded();
        List<String> undeclared =
                new ArrayList<>(isRollback ? check.undeclaredEventChanges() : check.undeclaredChanges());
        if (!isRollback) {
            undeclared.addAll(0, check.missingRevisions().skippedFunctions());
        }
        List<String> sentences = new ArrayList<>(undeclared);
        if (!untagged.isEmpty()) {
            sentences.add("An earlier release of Coracle stored " + String.join(", ", untagged)
                    + " without a schema. Start once with the records that wrote the data, wait until every shard has"
                    + " a leader, and then deploy this change");
        }
        String subject = "the schema of the entity type \"" + own.typeName + "\" has changed. ";
        if (sentences.isEmpty()) {
            if (!isRollback) {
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
        return directory == null
                ? text
                : text + ". If no stored value or message is affected, you can instead "
                        + directory.store().acceptAdvice();
    }
}
