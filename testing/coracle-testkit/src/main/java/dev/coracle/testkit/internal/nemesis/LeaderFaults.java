package dev.coracle.testkit.internal.nemesis;

import dev.coracle.Raft;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.fault.FaultScheduler;
import dev.coracle.testkit.internal.fault.NetworkFaults;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.SplittableRandom;

/**
 * Injects faults that can provoke stale reads: after each fault, a member may wrongly believe that it is still the
 * leader or still up to date. Extra clients then write to the real leader and read from the outdated member. If that
 * member gives a stale answer, the linearizability check finds it.
 */
final class LeaderFaults {
    /** The maximum number of times that a run repeats each kind of test for stale reads from a former leader. */
    static final int MAX_PROBES = 12;

    private final RaftGroupTracker<?, ?> cluster;
    private final SimulationEnvironment processes;
    private final SimulatedOperator operator;
    private final MembershipFaults members;
    private final NetworkFaults network;
    private final ExtraRequestSender extraClients;
    private final FaultScheduler timer;
    private int probes;

    LeaderFaults(
            RaftGroupTracker<?, ?> cluster,
            SimulatedOperator operator,
            MembershipFaults members,
            NetworkFaults network,
            ExtraRequestSender extraClients,
            FaultScheduler timer) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.operator = operator;
        this.members = members;
        this.network = network;
        this.extraClients = extraClients;
        this.timer = timer;
    }

    /**
     * Pauses the member on a host for a random time. If the member is the leader, clients also test whether it serves
     * stale reads when it resumes.
     */
    void freeze(int host, SplittableRandom random) {
        boolean leads = host == cluster.leader();
        if (leads) {
            extraClients.readAll(host);
        }
        timer.after(SimulationTimeouts.TICK, () -> {
            if (timer.hasEnded()) {
                return;
            }
            processes.pause(host, FaultScheduler.UNTIL_REPAIRED);
            timer.after(Duration.ofNanos(random.nextLong(5 * SimulationTimeouts.ELECTION_NANOS)), () -> {
                if (leads) {
                    probeOldLeader(host, 1, random);
                }
                processes.pause(host, Duration.ofNanos(SimulationTimeouts.ELECTION_NANOS / 4));
            });
        });
    }

    /**
     * Tests whether the former leader on host {@code old} serves stale reads. After a random delay of up to
     * {@code nanos}, clients send requests to the current leader. Soon afterward they read from the former leader,
     * which may believe that it still leads.
     */
    private void probeOldLeader(int old, long nanos, SplittableRandom random) {
        SplittableRandom probeRandom = random.split();
        timer.after(Duration.ofNanos(probeRandom.nextLong(nanos)), () -> {
            askLeader(1 + probeRandom.nextInt(3), probeRandom);
            timer.after(Duration.ofNanos(probeRandom.nextLong(SimulationTimeouts.ELECTION_NANOS / 5)), () -> {
                if (!timer.hasEnded()) {
                    extraClients.ask(old, 1, probeRandom);
                    extraClients.readAll(old);
                }
            });
        });
    }

    /**
     * Tests whether the former leader on host {@code old} gives stale answers, by calling {@link #probeOldLeader}.
     * Often skips the test, so that its extra requests do not outnumber the workload's own.
     */
    void maybeProbe(int old, SplittableRandom random) {
        if (probes < MAX_PROBES && random.nextInt(3) > 0) {
            probes++;
            probeOldLeader(old, 4 * SimulationTimeouts.ELECTION_NANOS, random);
        }
    }

    void askLeader(int times, SplittableRandom random) {
        int leader = cluster.leader();
        if (!timer.hasEnded() && leader >= 0) {
            extraClients.ask(leader, times, random);
        }
    }

    /**
     * Tests for stale reads after restarts. Kills and restarts the member on a host {@code times} times in quick
     * succession. After the last restart, cuts the member off from the others and delivers old network messages to it
     * again. Clients then read from that member while the other members commit new writes.
     */
    void crashLoop(int host, int times, SplittableRandom random) {
        processes.kill(host);
        operator.start(host);
        timer.after(Duration.ofNanos(random.nextLong(SimulationTimeouts.ELECTION_NANOS)), () -> {
            if (timer.hasEnded() || cluster.runningId(host) == 0) {
                return;
            }
            if (times > 1) {
                extraClients.readAll(host);
                timer.after(
                        Duration.ofNanos(random.nextLong(SimulationTimeouts.ELECTION_NANOS / 5)),
                        () -> processes.ifUp(host, () -> crashLoop(host, times - 1, random)));
                return;
            }
            processes.isolate(host);
            timer.after(Duration.ofNanos(random.nextLong(2 * SimulationTimeouts.ELECTION_NANOS)), processes::mend);
            askLeader(3, random);
            timer.after(Duration.ofNanos(SimulationTimeouts.ELECTION_NANOS / 20), () -> {
                if (!timer.hasEnded()) {
                    processes.network().replay(processes.address(host), SimulationTimeouts.ELECTION_NANOS / 4);
                    extraClients.readAll(host);
                }
            });
        });
    }

    /**
     * Makes a leader fall so far behind that it must install a snapshot while its own clients still wait for answers.
     * Only Raft messages to the leader are dropped, so the other members may still commit those clients' requests.
     */
    void leaveBehind(int leader, SplittableRandom random) {
        network.deafen(leader);
        extraClients.ask(leader, 5, random);
        Duration third = Duration.ofNanos(
                SimulationTimeouts.ELECTION_NANOS + random.nextLong(SimulationTimeouts.ELECTION_NANOS));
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
     * Tests for stale reads from a leader that has transferred its leadership but hears nothing from its successor.
     * Clients also read before the transfer, so that the old leader may hold a leader lease.
     */
    void transferAndDeafen(int leader, SplittableRandom random) {
        extraClients.readAll(leader);
        timer.after(Duration.ofNanos(random.nextLong(SimulationTimeouts.ELECTION_NANOS / 10)), () -> {
            if (!timer.hasEnded() && members.transfer(cluster, leader, random)) {
                cluster.setAtHandover(() -> {
                    if (timer.hasEnded() || timer.isHeld()) {
                        return;
                    }
                    network.deafen(leader);
                    timer.after(
                            Duration.ofNanos(random.nextLong(2 * SimulationTimeouts.ELECTION_NANOS)), processes::mend);
                    probeOldLeader(leader, SimulationTimeouts.ELECTION_NANOS / 5, random);
                });
            }
        });
    }

    /**
     * Tests for stale reads from a leader that the other members believe to be dead. Clients first read from the
     * leader, so that it may acquire a lease. The other members then get "connection refused" from the leader, as if
     * its process had ended. Soon afterward, clients read from that leader again.
     */
    void refuseConnections(int leader, SplittableRandom random) {
        extraClients.readAll(leader);
        timer.after(Duration.ofNanos(random.nextLong(SimulationTimeouts.ELECTION_NANOS / 10)), () -> {
            if (!timer.hasEnded() && !timer.isHeld()) {
                network.refuseConnections(leader, random);
                timer.after(Duration.ofNanos(random.nextLong(2 * SimulationTimeouts.ELECTION_NANOS)), processes::mend);
                timer.after(
                        Duration.ofNanos(SimulationTimeouts.ELECTION_NANOS / 10),
                        () -> probeOldLeader(leader, SimulationTimeouts.ELECTION_NANOS / 5, random));
            }
        });
    }
}
