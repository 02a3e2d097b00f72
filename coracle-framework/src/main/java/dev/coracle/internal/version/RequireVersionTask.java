package dev.coracle.internal.version;

import dev.coracle.internal.base.Done;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.request.VoidTask;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.settings.Version;
import dev.coracle.node.Reply;
import dev.coracle.raft.Check;

/**
 * Makes the cluster require a minimum version, and succeeds once it does.
 *
 * @param leader performs the task on the leader; not part of the encoding
 */
public record RequireVersionTask(Version version, Leader leader) implements VoidTask {
    /** The leader's side of the task. */
    public interface Leader {
        void require(Version needed, TaskContext local, long deadlineNanos, Reply<Done> reply);
    }

    static final Leader OF_CLIENT = (needed, local, deadlineNanos, reply) -> {
        throw Check.unreachable("a client does not lead");
    };

    /**
     * Creates the task for an operator's request. A value of 0 leaves the format level or the application version
     * unchanged.
     */
    public static RequireVersionTask ofOperator(int level, int application) {
        if (level != 0 && (level < Version.FLAGGED_LEVEL || level > Version.LEVEL)) {
            throw new IllegalArgumentException("level: " + level + " must be from " + Version.FLAGGED_LEVEL + " to "
                    + Version.LEVEL + ", or 0 to leave it as it is");
        }
        if (application < 0 || (level == 0 && application == 0)) {
            throw new IllegalArgumentException("applicationVersion: " + application
                    + " must be at least 1, or 0 if only a level is to be required");
        }
        return new RequireVersionTask(
                new Version(Math.max(level, Version.STATED_LEVEL), false, application), OF_CLIENT);
    }

    @Override
    public CallKind kind() {
        return CallKind.REQUIRE_VERSION;
    }

    @Override
    public boolean isIdempotent() {
        return true;
    }

    @Override
    public boolean hasTryTimeout() {
        return true;
    }

    @Override
    public void write(ByteWriter out) {
        version.write(out);
    }

    public static RequireVersionTask read(ByteReader in, Leader leader) throws MalformedException {
        Version version = Version.read(in);
        // Refuse lower levels, because members of those levels cannot read the entry and would stop.
        ByteReader.require(
                version.level() >= Version.STATED_LEVEL,
                "level",
                version.level() + " must be at least " + Version.STATED_LEVEL);
        return new RequireVersionTask(version, leader);
    }

    @Override
    public void perform(TaskContext local, long deadlineNanos, Reply<Done> reply) {
        leader.require(version, local, deadlineNanos, reply);
    }
}
