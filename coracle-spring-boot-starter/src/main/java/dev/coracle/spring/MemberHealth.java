package dev.coracle.spring;

import dev.coracle.GroupStatus;
import dev.coracle.HostStatus;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftStatus;
import dev.coracle.StopReason;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * The health of a member or a host, as it knows it without asking anybody.
 *
 * @param isUp whether the member is {@linkplain RaftStatus#isReady ready}
 * @param details what an operator should know
 */
record MemberHealth(boolean isUp, Map<String, Object> details) {
    /** A member that takes longer to give its status hangs. */
    private static final long PATIENCE_MILLIS = 1_000;

    private static final int MAX_WARNINGS = 10;

    static MemberHealth of(Raft<?, ?, ?> raft) {
        return of(Long.toUnsignedString(raft.id()), raft.stopped(), raft::statusAsync);
    }

    /** A host is up whatever its replicas do. Those that have stopped are warnings. */
    static MemberHealth of(RaftHost host) {
        MemberHealth health = of(Long.toUnsignedString(host.id()), host.stopped(), host::memberStatus);
        List<String> warnings = groupsOf(host).stream()
                .filter(group -> group.state() == GroupStatus.State.STOPPED)
                .limit(MAX_WARNINGS)
                .map(group -> "the replica of " + group.name() + " has stopped: "
                        + group.problem().orElse("no reason is known"))
                .toList();
        if (warnings.isEmpty() || host.stopped().isDone()) {
            return health;
        }
        Map<String, Object> details = new HashMap<>(health.details());
        details.put("warnings", warnings);
        return new MemberHealth(health.isUp(), details);
    }

    /** None if the host hangs, which its own status shows. */
    private static List<GroupStatus> groupsOf(RaftHost host) {
        return host.statusAsync()
                .thenApply(HostStatus::groups)
                .completeOnTimeout(List.of(), PATIENCE_MILLIS, TimeUnit.MILLISECONDS)
                .join();
    }

    private static MemberHealth of(
            String id, CompletableFuture<StopReason> stopped, Supplier<CompletableFuture<RaftStatus>> statusAsync) {
        if (stopped.isDone()) {
            StopReason why = stopped.join();
            return new MemberHealth(false, Map.of("id", id, "stopped", why.text()));
        }
        RaftStatus status;
        try {
            status = statusAsync.get().get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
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
