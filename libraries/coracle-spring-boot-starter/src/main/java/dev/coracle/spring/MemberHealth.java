package dev.coracle.spring;

import dev.coracle.GroupStatus;
import dev.coracle.HostStatus;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftStatus;
import dev.coracle.StopReason;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * The health of a member or a host, determined locally without contacting other members.
 *
 * @param isUp whether the member is {@linkplain RaftStatus#isReady ready}
 * @param details the details that the health indicator shows
 */
record MemberHealth(boolean isUp, Map<String, Object> details) {
    /** How long to wait for the status. A member that takes longer is reported as down. */
    private static final long PATIENCE_MILLIS = 1_000;

    private static final int MAX_WARNINGS = 10;
    private static final String WARNINGS = "warnings";

    static MemberHealth of(Raft<?, ?, ?> raft) {
        return of(Long.toUnsignedString(raft.id()), raft.stopped(), raft::statusAsync);
    }

    /**
     * Returns a host's health. For each stopped replica, the reason is added to the warnings, because the host's own
     * status reports only how many replicas have stopped.
     */
    static MemberHealth of(RaftHost host) {
        MemberHealth health = of(Long.toUnsignedString(host.id()), host.stopped(), host::memberStatus);
        List<String> stopped = groupsOf(host).stream()
                .filter(group -> group.state() == GroupStatus.State.STOPPED)
                .limit(MAX_WARNINGS)
                .flatMap(group -> group.problem().stream())
                .toList();
        if (stopped.isEmpty() || host.stopped().isDone()) {
            return health;
        }
        List<Object> warnings = new ArrayList<>(stopped);
        if (health.details().get(WARNINGS) instanceof List<?> others) {
            warnings.addAll(others);
        }
        Map<String, Object> details = new HashMap<>(health.details());
        details.put(WARNINGS, warnings);
        return new MemberHealth(health.isUp(), details);
    }

    /**
     * Returns the status of a host's groups, or an empty list if the host does not respond in time. The timeout is not
     * reported here, because the host's own health check already detects a hang.
     */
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
            return down(id, "it has not joined yet, or hangs");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return down(id, "the check was interrupted");
        }
        String leader = status.leader() == 0 ? "none" : Long.toUnsignedString(status.leader());
        Map<String, Object> details = new HashMap<>(Map.of("id", id, "leader", leader));
        if (!status.isReady()) {
            details.put("reason", status.activity().unreadyReason());
        }
        if (!status.warnings().isEmpty()) {
            details.put(WARNINGS, status.warnings());
        }
        return new MemberHealth(status.isReady(), details);
    }

    private static MemberHealth down(String id, String reason) {
        return new MemberHealth(false, Map.of("id", id, "leader", "none", "reason", reason));
    }
}
