package dev.coracle.internal.hosts.replicas;

import dev.coracle.GroupStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Decides when a host becomes ready after its start. Each of its replicas must have caught up and become a voter, in a
 * group that no longer depends on former hosts. Before that, stopping the next host could leave groups without a
 * majority.
 *
 * <p>If a replica fails, hangs or finds no leader while its group works on other hosts, this host stays unready, so
 * that a bad release halts its own rollout. A group that is broken on all hosts is ignored, so that it does not take
 * every host out of service. Thread-safe.
 */
final class HostStartupReadiness {
    /**
     * Records that a replica is stalled: its {@link ReplicaStatusSample#progress} value has not changed since
     * {@code sinceNanos}, and no other host has been seen running its group during that time.
     */
    private record Stall(long progress, long sinceNanos) {}

    private final long host;
    private final long patienceNanos;

    /**
     * Returns a group's status on each of its other hosts, by group name. The status is empty if the host has not
     * responded.
     */
    private final Function<String, List<Optional<GroupStatus>>> otherReplicas;

    // By group name. Guarded by this.
    private final Set<String> caughtUp = new HashSet<>();
    private final Map<String, Stall> stalls = new HashMap<>();

    private volatile boolean needsSurvey;

    /** Whether the host has become ready. Once set, this flag stays set. */
    private volatile boolean ready;

    HostStartupReadiness(long host, long patienceNanos, Function<String, List<Optional<GroupStatus>>> otherReplicas) {
        this.host = host;
        this.patienceNanos = patienceNanos;
        this.otherReplicas = otherReplicas;
    }

    boolean isReady() {
        return ready;
    }

    /**
     * Returns whether a replica has stopped or stalled, so that readiness depends on the other hosts' reports. False in
     * an ordinary start.
     */
    boolean needsSurvey() {
        return needsSurvey;
    }

    /**
     * Restarts the timers that detect stalled replicas. Called while the host itself is unready, because its replicas
     * may then lack a leader even though their groups are healthy.
     */
    synchronized void onHostUnready() {
        stalls.clear();
    }

    /**
     * Returns why the host is not ready yet, or the empty string if it is ready.
     *
     * @param awaited the replicas that the host should run
     * @param hosts the voting hosts
     * @param missing why the host waits for replicas of lost hosts to be replaced, or the empty string
     */
    synchronized String update(List<ReplicaStatusSample> awaited, List<Long> hosts, String missing, long nowNanos) {
        List<ReplicaStatusSample> late = new ArrayList<>();
        for (ReplicaStatusSample sample : ready ? List.<ReplicaStatusSample>of() : awaited) {
            String name = sample.status().name();
            if (sample.isCaughtUp(host)
                    && sample.status().voters().stream().allMatch(voter -> voter == host || hosts.contains(voter))) {
                caughtUp.add(name);
            } else if (sample.hasStopped()) {
                caughtUp.remove(name);
            }
            if (!caughtUp.contains(name) && !isExempt(sample, nowNanos)) {
                late.add(sample);
            }
        }
        if (late.isEmpty()) {
            ready |= missing.isEmpty();
            return ready ? "" : missing;
        }
        List<ReplicaStatusSample> stopped =
                late.stream().filter(ReplicaStatusSample::hasStopped).toList();
        if (!stopped.isEmpty()) {
            return ReplicaStatusSummary.subject(stopped.get(0)) + "has failed to start"
                    + (stopped.size() > 1 ? ", as have " + (stopped.size() - 1) + " more" : "")
                    + ". If this host runs a new release, roll it back. Otherwise fix the cause, and run `cluster restart "
                    + host + "`. Cause: " + stopped.get(0).delay();
        }
        return ReplicaStatusSummary.subject(late.get(0)) + "has not caught up since the start"
                + (late.size() > 1 ? ", nor have " + (late.size() - 1) + " more" : "") + ": "
                + (late.get(0).isCaughtUp(host)
                        ? "a former host still votes in its group"
                        : late.get(0).delay() + (needsSurvey ? ". If this lasts on a new release, roll it back" : ""));
    }

    /**
     * Returns whether the host should stop waiting for a replica, because the fault is in the group and not on this
     * host.
     */
    private boolean isExempt(ReplicaStatusSample sample, long nowNanos) {
        String name = sample.status().name();
        // A replica that has caught up is only waiting for its group to remove a former host. That happens once all
        // current hosts vote, so the delay may be caused by another host.
        boolean waitsForOthers = sample.isCaughtUp(host);
        long progress = waitsForOthers ? 0 : sample.progress();
        List<Optional<GroupStatus>> others = otherReplicas.apply(name);
        Stall stall = stalls.get(name);
        if (stall == null || stall.progress != progress || (!waitsForOthers && runsElsewhere(others, sample))) {
            stall = new Stall(progress, nowNanos);
            stalls.put(name, stall);
        }
        long stalledNanos = nowNanos - stall.sinceNanos;
        needsSurvey |= sample.hasStopped() || stalledNanos >= patienceNanos / 2;
        return stalledNanos >= patienceNanos
                || (sample.hasStopped() && others.stream().allMatch(HostStartupReadiness::hasStopped));
    }

    /**
     * Returns whether the group works on another host. A group without a leader counts if it may lack only this host's
     * vote, but not if another replica has stopped too. A command that always throws leaves one replica running,
     * because that replica never learns that the command is committed.
     */
    private static boolean runsElsewhere(List<Optional<GroupStatus>> others, ReplicaStatusSample own) {
        boolean lacksOnlyThisHost = own.status().state() != GroupStatus.State.RUNNING
                && others.stream().noneMatch(HostStartupReadiness::hasStopped);
        return others.stream()
                .flatMap(Optional::stream)
                .filter(other -> other.state() == GroupStatus.State.RUNNING)
                .anyMatch(other -> other.leader() == 0
                        ? lacksOnlyThisHost
                        : other.unreadyReason().isEmpty());
    }

    private static boolean hasStopped(Optional<GroupStatus> replica) {
        return replica.isPresent() && replica.get().state() == GroupStatus.State.STOPPED;
    }
}
