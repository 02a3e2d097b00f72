package dev.coracle.spring;

import dev.coracle.Raft;
import dev.coracle.RaftStatus;
import dev.coracle.StopReason;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The health of a member, as it knows it without asking anybody.
 *
 * @param isUp whether the member is {@linkplain RaftStatus#isReady ready}
 * @param details what an operator should know
 */
record MemberHealth(boolean isUp, Map<String, Object> details) {
    /** A member that takes longer to give its status hangs. */
    private static final long PATIENCE_MILLIS = 1_000;

    static MemberHealth of(Raft<?, ?, ?> raft) {
        String id = Long.toUnsignedString(raft.id());
        if (raft.stopped().isDone()) {
            StopReason why = raft.stopped().join();
            return new MemberHealth(false, Map.of("id", id, "stopped", why.text()));
        }
        RaftStatus status;
        try {
            status = raft.statusAsync().get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            return down(id, "none", "it does not take part yet, or hangs");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return down(id, "none", "the check was interrupted");
        }
        String leader = status.leader() == 0 ? "none" : Long.toUnsignedString(status.leader());
        return status.isReady()
                ? new MemberHealth(true, Map.of("id", id, "leader", leader))
                : down(id, leader, status.activity().unreadyReason());
    }

    private static MemberHealth down(String id, String leader, String reason) {
        return new MemberHealth(false, Map.of("id", id, "leader", leader, "reason", reason));
    }
}
