package dev.coracle.entities.internal.schema;

import dev.coracle.effects.SchemaRecordingStateMachine.SchemaStore;
import dev.coracle.entities.Entities;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the running version of an entity type may start on a host, and whether that version may lead one
 * shard. Thread-safe.
 */
public final class SchemaDeploymentValidator {
    private static final Logger LOG = LoggerFactory.getLogger(Entities.class);

    private final SchemaVersion own;

    /** The host's data directory, or null in unit tests. */
    private @Nullable DataDirectorySchemaHistory directory;

    // The arguments and the result of the last check, which status requests repeat.
    private @Nullable RecordedSchemas checked;
    private boolean checkedWithTags;
    private String problem = "";

    SchemaDeploymentValidator(SchemaVersion own) {
        this.own = own;
    }

    public synchronized void setStore(SchemaStore store) {
        directory = new DataDirectorySchemaHistory(own, store);
    }

    /** Returns why the host must not start, or the empty string if the host may start. */
    public synchronized String startProblem(int level) {
        // Below the level, even a host without replicas is checked, because an earlier release would misread its calls.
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
        return describe(last, usesTags(last, level), directory.hasRunOwnVersion());
    }

    /** Returns why the replica must not lead a shard with the given schemas, or the empty string if it may lead. */
    public synchronized String leadershipProblem(RecordedSchemas shard, int level) {
        boolean usesTags = usesTags(shard, level);
        if (shard.isEmpty() || (shard.equals(checked) && usesTags == checkedWithTags)) {
            return shard.isEmpty() ? "" : problem;
        }
        checked = shard;
        checkedWithTags = usesTags;
        List<Long> versions = shard.history.versions();
        problem = describe(
                shard,
                usesTags,
                versions.contains(own.id) || (directory != null && directory.isRollbackFrom(versions)));
        if (!problem.isEmpty() && own.isNew(problem)) {
            LOG.error("this host does not lead a shard, because {}", problem);
        }
        if (directory != null && problem.isEmpty()) {
            directory.record(shard.history);
        } else if (directory != null && !directory.hasRunOwnVersion()) {
            directory.store().setUnreadyReason(problem);
        }
        return problem;
    }

    /** Returns the schemas of the values that an earlier release wrote. The result is empty if they are unknown. */
    public synchronized RecordedSchemas legacySchemas() {
        return directory == null ? RecordedSchemas.empty(own) : directory.legacySchemas();
    }

    /** Returns the schemas that a shard has once the running version, which passed the check, has recorded itself. */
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

    private String describe(RecordedSchemas recorded, boolean usesTags, boolean isRollback) {
        SchemaChangeCheck check = new SchemaChangeCheck(recorded);
        List<String> undeclared = isRollback ? List.of() : check.undeclaredChanges();
        List<String> needTags = usesTags ? List.of() : check.changesThatNeedTags();
        List<String> sentences = new ArrayList<>(undeclared);
        if (!needTags.isEmpty()) {
            sentences.add("An earlier release of Coracle would misread " + String.join(", ", needTags)
                    + ". Upgrade all hosts with the previous types, run `coracle cluster require --level "
                    + SchemaTaggedValue.LEVEL + "`, and then deploy this change");
        }
        String subject = "the schema of the entity type \"" + own.typeName + "\" has changed. ";
        if (sentences.isEmpty()) {
            (isRollback ? List.<String>of() : check.assumedRenames()).forEach(text -> warn(subject + text));
            return "";
        }
        String text = subject + String.join(". ", sentences);
        if (isAccepted()) {
            warn("acceptCodecShape accepts that " + text);
            return "";
        }
        return directory == null || undeclared.isEmpty()
                ? text
                : text + ". If no stored value or message is affected, you can instead "
                        + directory.store().acceptAdvice();
    }

    private void warn(String text) {
        if (own.isNew(text)) {
            LOG.warn(text);
        }
    }
}
