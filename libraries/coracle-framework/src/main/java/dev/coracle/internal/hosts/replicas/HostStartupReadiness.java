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
 * Decides when a host becomes ready after its start. Each of its replicas must have caught up and become a voter, and
 * the replica's group must have no voters on removed hosts. If a rolling restart stopped the next host any earlier,
 * groups could lose their majority.
 *
 * <p>If a replica fails, hangs or finds no leader while its group works on other hosts, this host stays unready. That
 * halts the rollout of a bad release. A group that is broken on all hosts is ignored, so that it does not take every
 * host out of service. Thread-safe.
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
     * Maps a group's name to the statuses that the group's other hosts report for their replicas. An element is empty
     * if its host has not responded.
     */
    private final Function<String, List<Optional<GroupStatus>>> otherReplicas;

    // The names of the groups whose local replica has caught up. Guarded by this, like "stalls".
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
     * Returns whether this host must ask the other hosts for the status of its groups in order to decide whether it is
     * ready. That is needed only if a local replica has stopped or stalled during startup.
     */
    boolean needsSurvey() {
        return needsSurvey;
    }

    /**
     * Restarts the timers that detect stalled replicas. Called while the host as a whole is not working properly. Its
     * replicas may then have no leader although their groups are healthy, so this time must not count as a stall of
     * those groups.
     */
    synchronized void onHostUnready() {
        stalls.clear();
    }

    /**
     * Updates the readiness, and returns why the host is not ready yet, or the empty string if it is ready.
     *
     * @param awaited the replicas that the host should run
     * @param hosts the IDs of the voting hosts
     * @param missing the reason to report while the replicas of lost hosts still have to be replaced, or the empty
     *     string if the host need not wait for that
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
                    + ReplicaStatusSummary.andMore(stopped.size() - 1, "as has", "as have")
                    + ". If this host runs a new release, roll it back. Otherwise fix the cause, and run `cluster restart "
                    + host + "`. Cause: " + stopped.get(0).delay();
        }
        return ReplicaStatusSummary.subject(late.get(0)) + "has not caught up since the start"
                + ReplicaStatusSummary.andMore(late.size() - 1, "nor has", "nor have") + ": "
                + (late.get(0).isCaughtUp(host)
                        ? "a former host still votes in its group"
                        : late.get(0).delay()
                                + (needsSurvey ? ". If this persists on a new release, roll it back" : ""));
    }

    /**
     * Returns whether this host may become ready although the given replica is not ready. That is allowed if the
     * replica's problem affects its whole group, and so is not caused by this host.
     */
    private boolean isExempt(ReplicaStatusSample sample, long nowNanos) {
        String name = sample.status().name();
        // If the replica has caught up, it is unready only because its group still has a voter on a removed host. The
        // group drops that voter only once the replicas on all current hosts are voters, so another host may be causing
        // the delay.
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
     * Returns whether the group works on another host, which suggests that this host is the cause of the local
     * replica's problem.
     *
     * <p>A remote replica that is running but has no leader may lack only this host's vote. It counts as working if the
     * local replica is not running and no remote replica has stopped. If one has stopped, the cause may instead be a
     * command that throws on every host. The last replica survives such a command, because it never learns that the
     * command is committed.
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
