package dev.coracle.internal.hosts.replicas;

import dev.coracle.GroupStatus;
import dev.coracle.internal.status.Symptoms;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides when a host that has started is first ready: when each of its replicas has once been caught up and a voter, in a group
 * that no longer counts on former hosts. Until then, an operator who stops the next host could leave groups without a majority.
 *
 * <p>One bad group must not take every host out of service. So the host does not wait for a replica that has stopped, nor for one
 * that has hung or known no leader for a while without any progress. Thread-safe.
 */
final class StartReadiness {
    /** Since when a replica has hung or known no leader, with this {@link ReplicaSample#progress}. */
    private record Stall(long progress, long sinceNanos) {}

    private final long host;
    private final long patienceNanos;

    // By the names of the groups. Guarded by this.
    private final Set<String> caughtUp = new HashSet<>();
    private final Map<String, Stall> stalls = new HashMap<>();

    /** Invariant: once set, it stays set. */
    private volatile boolean ready;

    StartReadiness(long host, long patienceNanos) {
        this.host = host;
        this.patienceNanos = patienceNanos;
    }

    boolean isReady() {
        return ready;
    }

    /** Notes that the host itself is not ready. Its replicas may then lack their leaders through no fault of their groups. */
    synchronized void onHostUnready() {
        stalls.clear();
    }

    /**
     * Returns why the host still waits, or the empty string.
     *
     * @param awaited the replicas that the host is to run
     * @param hosts the hosts that vote
     * @param missing why it waits for {@link MissingCopies}, or the empty string
     */
    synchronized String update(List<ReplicaSample> awaited, List<Long> hosts, String missing, long nowNanos) {
        List<ReplicaSample> late = new ArrayList<>();
        for (ReplicaSample sample : ready ? List.<ReplicaSample>of() : awaited) {
            if (sample.isCaughtUp(host)
                    && sample.status().voters().stream().allMatch(voter -> voter == host || hosts.contains(voter))) {
                caughtUp.add(sample.status().name());
            }
            if (!caughtUp.contains(sample.status().name()) && !isStuck(sample, nowNanos) && !sample.hasStopped()) {
                late.add(sample);
            }
        }
        if (late.isEmpty()) {
            if (missing.isEmpty()) {
                ready = true;
            }
            return ready ? "" : missing;
        }
        return GroupSummary.subject(late.get(0)) + "has not caught up since the start"
                + (late.size() > 1 ? ", nor have " + (late.size() - 1) + " more" : "") + ": "
                + (late.get(0).isCaughtUp(host)
                        ? "a former host still votes in its group"
                        : late.get(0).delay());
    }

    private boolean isStuck(ReplicaSample sample, long nowNanos) {
        GroupStatus status = sample.status();
        // The group keeps a former host until all present ones vote, which a replica on a third host may prevent.
        boolean waitsForOthers = sample.isCaughtUp(host);
        long progress = waitsForOthers ? 0 : sample.progress();
        boolean stalled =
                waitsForOthers || status.leader() == 0 || Symptoms.hangs(status.warnings()) || sample.silent();
        if (!stalled || sample.hasStopped()) {
            stalls.remove(status.name());
            return false;
        }
        Stall stall = stalls.get(status.name());
        if (stall == null || stall.progress != progress) {
            stalls.put(status.name(), new Stall(progress, nowNanos));
            return false;
        }
        return nowNanos - stall.sinceNanos >= patienceNanos;
    }
}
