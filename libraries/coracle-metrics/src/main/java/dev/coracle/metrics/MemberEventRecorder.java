package dev.coracle.metrics;

import dev.coracle.Member;
import dev.coracle.MemberReport;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Records an event for the status page when a member joins, leaves, stops responding or responds again. This class is
 * thread-safe.
 *
 * <p>A leader detects unresponsive members directly. Any other member detects them when it loses their connection, or
 * when its status page collects the members' reports.
 */
final class MemberEventRecorder {
    private static final long REPLAY_POLL_MILLIS = 200;

    private final LoadAndEventHistory history;
    private final Set<Long> silent = new HashSet<>();
    private final Set<Long> starting = new HashSet<>();
    private final Set<Long> connected = new HashSet<>();
    private Map<Long, String> descriptions = Map.of();
    private long changes;
    private boolean awaitsReplay;
    private boolean begun;

    MemberEventRecorder(LoadAndEventHistory history) {
        this.history = history;
    }

    /**
     * Starts recording after the member has replayed its log, so that old membership changes are not reported as
     * events.
     */
    synchronized void beginAfterReplay(MonitoredMemberOrHost member) {
        if (!awaitsReplay) {
            awaitsReplay = true;
            beginAt(Long.MAX_VALUE, member);
        }
    }

    private void beginAt(long index, MonitoredMemberOrHost member) {
        var unused = member.status().get().whenComplete((status, failure) -> {
            if (failure != null || status.applied() >= Math.min(index, status.commit())) {
                begin(member.members().get());
            } else {
                CompletableFuture.delayedExecutor(REPLAY_POLL_MILLIS, TimeUnit.MILLISECONDS, Runnable::run)
                        .execute(() -> beginAt(Math.min(index, status.commit()), member));
            }
        });
    }

    /** Starts recording membership changes as events, with the given members as the baseline. */
    synchronized void begin(List<Member> members) {
        membersChanged(members);
        begun = true;
    }

    synchronized void observed(long id, boolean isSilent) {
        if (isSilent ? silent.add(id) : silent.remove(id)) {
            changes++;
            history.happened(
                    isSilent ? StatusSeverity.CRITICAL : StatusSeverity.OK,
                    "member " + Long.toUnsignedString(id) + (isSilent ? " stopped answering" : " is back"));
        }
    }

    /** Records a lost or restored connection. A member that has never been connected may still be starting. */
    synchronized void connectionChanged(long id, boolean isConnected) {
        if ((isConnected ? connected.add(id) : connected.remove(id)) && descriptions.containsKey(id)) {
            observed(id, !isConnected);
        }
    }

    synchronized long changes() {
        return changes;
    }

    /**
     * Records which members are unresponsive according to the given status reports. The reports are ignored as outdated
     * if another change was recorded while they were being collected. To detect that, the caller passes the earlier
     * value of the {@link #changes} counter.
     */
    synchronized void reported(List<MemberReport> reports, long changesBefore) {
        if (changes == changesBefore) {
            ClusterHealth health = new ClusterHealth(reports);
            for (MemberReport report : reports) {
                // A starting member may respond only intermittently, which is no new outage.
                long id = report.member().id();
                if (ClusterHealth.isStarting(report)) {
                    starting.add(id);
                } else if (report.isRunning() || !starting.contains(id)) {
                    starting.remove(id);
                    observed(id, health.isSilent(report));
                }
            }
        }
    }

    synchronized void membersChanged(List<Member> members) {
        Map<Long, String> current = new HashMap<>();
        for (Member member : members) {
            String role = member.role() == Member.Role.LEARNER ? "learner" : "voter";
            String description = LoadAndEventHistory.name(member) + " is a " + role + " at " + member.address();
            current.put(member.id(), description);
            if (begun && !description.equals(descriptions.get(member.id()))) {
                history.happened(description);
            }
        }
        for (long id : descriptions.keySet()) {
            if (begun && !current.containsKey(id)) {
                history.happened("member " + Long.toUnsignedString(id) + " is not in the cluster");
            }
        }
        silent.retainAll(current.keySet());
        descriptions = current;
    }
}
