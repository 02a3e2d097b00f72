package dev.coracle.testkit.internal.nemesis;

import dev.coracle.Raft;
import dev.coracle.testkit.internal.base.Timing;
import dev.coracle.testkit.internal.cluster.Cluster;
import dev.coracle.testkit.internal.cluster.Operator;
import dev.coracle.testkit.internal.fault.FaultTimer;
import dev.coracle.testkit.internal.fault.NetworkFaults;
import dev.coracle.testkit.internal.world.Processes;
import java.time.Duration;
import java.util.SplittableRandom;

/**
 * Injects the faults after which a member may wrongly believe that it still leads or is up to date. Extra clients then
 * write at the real leader and read at the outdated member, so that a stale answer shows in the history.
 */
final class LeaderFaults {
    /**
     * Some faults send extra requests to a leader that may have been deposed. Each kind of fault does so at most this
     * many times in a run.
     */
    static final int MAX_PROBES = 12;

    private final Cluster<?, ?> cluster;
    private final Processes processes;
    private final Operator operator;
    private final MemberFaults members;
    private final NetworkFaults network;
    private final ExtraClients extraClients;
    private final FaultTimer timer;
    private int probes;

    LeaderFaults(
            Cluster<?, ?> cluster,
            Operator operator,
            MemberFaults members,
            NetworkFaults network,
            ExtraClients extraClients,
            FaultTimer timer) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.operator = operator;
        this.members = members;
        this.network = network;
        this.extraClients = extraClients;
        this.timer = timer;
    }

    /**
     * Pauses the member on a host for a random time. If the member is the leader, this also tests for stale reads.
     * Before the pause, clients read from the member, so that it may acquire a leader lease. Near the end of the pause,
     * they write at the new leader, and send more reads to the paused member. It finds those reads when it wakes.
     */
    void freeze(int host, SplittableRandom random) {
        boolean leads = host == cluster.leader();
        if (leads) {
            extraClients.readAll(host);
        }
        timer.after(Timing.TICK, () -> {
            if (timer.hasEnded()) {
                return;
            }
            processes.pause(host, FaultTimer.UNTIL_REPAIRED);
            timer.after(Duration.ofNanos(random.nextLong(5 * Timing.ELECTION_NANOS)), () -> {
                if (leads) {
                    probeOldLeader(host, 1, random);
                }
                processes.pause(host, Duration.ofNanos(Timing.ELECTION_NANOS / 4));
            });
        });
    }

    /**
     * At a random time within {@code nanos}, sends requests to the current leader, and soon afterwards to the host
     * {@code old}, which may wrongly believe that it still leads.
     */
    private void probeOldLeader(int old, long nanos, SplittableRandom random) {
        SplittableRandom probeRandom = random.split();
        timer.after(Duration.ofNanos(probeRandom.nextLong(nanos)), () -> {
            askLeader(1 + probeRandom.nextInt(3), probeRandom);
            timer.after(Duration.ofNanos(probeRandom.nextLong(Timing.ELECTION_NANOS / 5)), () -> {
                if (!timer.hasEnded()) {
                    extraClients.ask(old, 1, probeRandom);
                    extraClients.readAll(old);
                }
            });
        });
    }

    /** Calls {@link #probeOldLeader} only sometimes, so that these requests do not dominate the run. */
    void maybeProbe(int old, SplittableRandom random) {
        if (probes < MAX_PROBES && random.nextInt(3) > 0) {
            probes++;
            probeOldLeader(old, 4 * Timing.ELECTION_NANOS, random);
        }
    }

    void askLeader(int times, SplittableRandom random) {
        int leader = cluster.leader();
        if (!timer.hasEnded() && leader >= 0) {
            extraClients.ask(leader, times, random);
        }
    }

    /**
     * Kills and restarts a process {@code times} times in quick succession. After the last restart, isolates the host
     * and replays old messages to it. Then sends it reads while the other members commit new writes.
     */
    void crashLoop(int host, int times, SplittableRandom random) {
        processes.kill(host);
        operator.start(host);
        timer.after(Duration.ofNanos(random.nextLong(Timing.ELECTION_NANOS)), () -> {
            if (timer.hasEnded() || cluster.member(host) == null) {
                return;
            }
            if (times > 1) {
                extraClients.readAll(host);
                timer.after(
                        Duration.ofNanos(random.nextLong(Timing.ELECTION_NANOS / 5)),
                        () -> processes.ifUp(host, () -> crashLoop(host, times - 1, random)));
                return;
            }
            processes.isolate(host);
            timer.after(Duration.ofNanos(random.nextLong(2 * Timing.ELECTION_NANOS)), processes::mend);
            askLeader(3, random);
            timer.after(Duration.ofNanos(Timing.ELECTION_NANOS / 20), () -> {
                if (!timer.hasEnded()) {
                    processes.network().replay(processes.address(host), Timing.ELECTION_NANOS / 4);
                    extraClients.readAll(host);
                }
            });
        });
    }

    /**
     * Drops all messages to a leader while clients send it requests. The leader's own messages still get out, so the
     * other members may commit those requests. A new leader then gets many more requests and takes a snapshot. When the
     * network is repaired, the old leader is so far behind that it needs that snapshot.
     */
    void leaveBehind(int leader, SplittableRandom random) {
        network.deafen(leader);
        extraClients.ask(leader, 5, random);
        Duration third = Duration.ofNanos(Timing.ELECTION_NANOS + random.nextLong(Timing.ELECTION_NANOS));
        timer.after(third.multipliedBy(2), () -> askLeader(30, random));
        timer.after(third.multipliedBy(3), () -> {
            int other = cluster.leader();
            if (!timer.hasEnded() && other >= 0) {
                cluster.onMember(other, "Raft.snapshot/0", Raft::snapshot);
            }
            timer.after(third.dividedBy(10), processes::mend);
        });
    }

    /**
     * Sends reads to a leader, so that it may acquire a leader lease, and makes it transfer leadership. Then drops all
     * messages to it, so that it does not learn of its successor.
     */
    void transferAndDeafen(int leader, SplittableRandom random) {
        extraClients.readAll(leader);
        timer.after(Duration.ofNanos(random.nextLong(Timing.ELECTION_NANOS / 10)), () -> {
            if (!timer.hasEnded() && members.transfer(leader, random)) {
                cluster.setAtHandover(() -> {
                    if (timer.hasEnded() || timer.isHeld()) {
                        return;
                    }
                    network.deafen(leader);
                    timer.after(Duration.ofNanos(random.nextLong(2 * Timing.ELECTION_NANOS)), processes::mend);
                    probeOldLeader(leader, Timing.ELECTION_NANOS / 5, random);
                });
            }
        });
    }

    /**
     * Sends reads to a leader, so that it may acquire a leader lease. Then refuses connections to it, so that the
     * others think it is dead, and soon sends it more reads.
     */
    void refuseConnections(int leader, SplittableRandom random) {
        extraClients.readAll(leader);
        timer.after(Duration.ofNanos(random.nextLong(Timing.ELECTION_NANOS / 10)), () -> {
            if (!timer.hasEnded() && !timer.isHeld()) {
                network.refuseConnections(leader, random);
                timer.after(Duration.ofNanos(random.nextLong(2 * Timing.ELECTION_NANOS)), processes::mend);
                timer.after(
                        Duration.ofNanos(Timing.ELECTION_NANOS / 10),
                        () -> probeOldLeader(leader, Timing.ELECTION_NANOS / 5, random));
            }
        });
    }
}
