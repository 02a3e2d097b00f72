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

/**
 * Succeeds once the cluster requires a version.
 *
 * @param leader does the work on the leader; not part of the encoding
 */
public record RequireVersionTask(Version version, Leader leader) implements VoidTask {
    /** The leader's side of the task. */
    public interface Leader {
        void require(Version needed, TaskContext local, long deadlineNanos, Reply<Done> reply);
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
        // Members of a lower level would stop at the entry.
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
