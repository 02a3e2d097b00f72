package dev.coracle.internal.requests.version;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;

import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.requests.retry.DeclaredTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.node.Reply;
import dev.coracle.raft.Check;

/**
 * A task that raises the minimum version that the cluster requires of its members. It succeeds once the requirement is
 * in effect.
 *
 * @param leader the local handler that executes the task if this member is the leader; it is not sent over the network
 */
public record RaiseMinimumVersionTask(CompatibilityVersion version, Leader leader)
        implements DeclaredTask<CompatibilityVersion, VoidResult> {
    public static final Rpc<CompatibilityVersion, VoidResult> RPC = Rpc.of(
                    51,
                    Role.CLIENT,
                    Purpose.PRECONDITION,
                    new WireFormat<>(CompatibilityVersion::write, RaiseMinimumVersionTask::read),
                    NOTHING)
            .retried(Rpc.Retry.ON_TIMEOUT);

    /** The handler that executes a {@code RaiseMinimumVersionTask} on the leader. */
    public interface Leader {
        void require(CompatibilityVersion needed, LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply);
    }

    static final Leader OF_CLIENT = (needed, local, deadlineNanos, reply) -> {
        throw Check.unreachable("a client does not lead");
    };

    /**
     * Creates the task for an operator's request. A value of 0 leaves the level or the application version unchanged.
     */
    public static RaiseMinimumVersionTask ofOperator(int level, int application) {
        if (level != 0 && (level < CompatibilityVersion.FLAGGED_LEVEL || level > CompatibilityVersion.LEVEL)) {
            throw new IllegalArgumentException("level: " + level + " must be from " + CompatibilityVersion.FLAGGED_LEVEL
                    + " to " + CompatibilityVersion.LEVEL + ", or 0 to leave it as it is");
        }
        if (application < 0 || (level == 0 && application == 0)) {
            throw new IllegalArgumentException("applicationVersion: " + application
                    + " must be at least 1, or 0 if only a level is to be required");
        }
        return new RaiseMinimumVersionTask(
                new CompatibilityVersion(Math.max(level, CompatibilityVersion.STATED_LEVEL), false, application),
                OF_CLIENT);
    }

    @Override
    public Rpc<CompatibilityVersion, VoidResult> rpc() {
        return RPC;
    }

    @Override
    public CompatibilityVersion request() {
        return version;
    }

    private static CompatibilityVersion read(ByteReader in) throws MalformedException {
        CompatibilityVersion version = CompatibilityVersion.read(in);
        // Reject a format level below STATED_LEVEL, the lowest that a cluster can require. A lower requirement would
        // admit older members, which would then stop because they cannot decode the log entry that records the
        // requirement.
        ByteReader.require(
                version.level() >= CompatibilityVersion.STATED_LEVEL,
                "level",
                version.level() + " must be at least " + CompatibilityVersion.STATED_LEVEL);
        return version;
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        leader.require(version, local, deadlineNanos, reply);
    }
}
