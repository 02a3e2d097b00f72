package dev.coracle.testkit.internal.fault;

import dev.coracle.testkit.Fault;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.world.SimulatedNetwork;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.SplittableRandom;

/** Injects faults into the simulated network: cut or slow links, reset connections, and lost or damaged messages. */
public final class NetworkFaults {
    private final SimulationEnvironment processes;
    private final SimulatedNetwork network;
    private final FaultScheduler timer;

    public NetworkFaults(SimulationEnvironment processes, FaultScheduler timer) {
        this.processes = processes;
        this.network = processes.network();
        this.timer = timer;
    }

    /**
     * Injects a network fault. A fault that affects only some links is aimed at {@code host}. Returns false if nothing
     * was disturbed, because the randomly chosen other end of the link was {@code host} itself.
     */
    public boolean inject(Fault fault, int host, SplittableRandom random) {
        return switch (fault) {
            case BRIDGE -> {
                bridge(host, random);
                timer.repairLater(random, processes::mend);
                yield true;
            }
            case ONE_WAY -> {
                int other = random.nextInt(processes.hosts());
                processes.cut(host, other);
                timer.repairLater(random, () -> mend(host, other));
                yield host != other;
            }
            case FLAP -> {
                flap(host, random.nextInt(processes.hosts()), 1 + random.nextInt(8), random);
                yield true;
            }
            case RESET -> {
                int other = random.nextInt(processes.hosts());
                reset(host, other);
                yield host != other;
            }
            case RESETS -> {
                resets(host, 5 + random.nextInt(20), random);
                yield true;
            }
            case SLOW_LINK -> {
                int other = random.nextInt(processes.hosts());
                slowDown(host, other, random.nextLong(2 * SimulationTimeouts.ELECTION_NANOS));
                timer.repairLater(random, () -> slowDown(host, other, 0));
                yield host != other;
            }
            case SLOW_NETWORK -> {
                slowDownAll(random);
                timer.repairLater(random, network::recover);
                yield true;
            }
            case BAD_NETWORK -> {
                worsen(random);
                timer.repairLater(random, network::recover);
                yield true;
            }
            case REPLAY -> {
                network.replay(processes.address(host), SimulationTimeouts.ELECTION_NANOS);
                yield true;
            }
            case STALE_NAME -> {
                String name = processes.address(host);
                String other = processes.address(random.nextInt(processes.hosts()));
                network.lead(name, other);
                timer.repairLater(random, () -> network.lead(name, name));
                yield !name.equals(other);
            }
            default -> throw new IllegalArgumentException(fault + " is no fault of the network");
        };
    }

    /** Splits the hosts at random into two groups that cannot reach each other. */
    public void partition(SplittableRandom random) {
        boolean[] left = new boolean[processes.hosts()];
        for (int i = 0; i < left.length; i++) {
            left[i] = random.nextBoolean();
        }
        for (int from = 0; from < left.length; from++) {
            for (int to = 0; to < left.length; to++) {
                if (left[from] != left[to]) {
                    processes.cut(from, to);
                }
            }
        }
    }

    /**
     * Cuts random links between hosts. The host {@code middle} keeps all its links, so it still reaches every other
     * host.
     */
    private void bridge(int middle, SplittableRandom random) {
        for (int from = 0; from < processes.hosts(); from++) {
            boolean left = random.nextBoolean();
            for (int to = 0; to < from; to++) {
                if (from != middle && to != middle && left) {
                    cutBoth(from, to);
                }
            }
        }
    }

    /** Stops a host from receiving messages from the other hosts. The host can still send messages to them. */
    public void deafen(int host) {
        for (int other = 0; other < processes.hosts(); other++) {
            if (other != host) {
                processes.cut(other, host);
            }
        }
    }

    /**
     * Simulates a firewall that refuses connections between {@code host} and most other hosts. Sometimes only the
     * connections to {@code host} are refused.
     */
    public void refuseConnections(int host, SplittableRandom random) {
        for (int other = 0; other < processes.hosts(); other++) {
            if (other != host && random.nextInt(8) > 0) {
                network.refuse(processes.address(other), processes.address(host));
                if (random.nextInt(4) > 0) {
                    network.refuse(processes.address(host), processes.address(other));
                }
            }
        }
    }

    /** Cuts and repairs the link between two hosts {@code times} times, at random intervals. */
    private void flap(int from, int to, int times, SplittableRandom random) {
        if (timer.hasEnded() || times == 0) {
            return;
        }
        cutBoth(from, to);
        timer.after(Duration.ofNanos(random.nextLong(SimulationTimeouts.ELECTION_NANOS)), () -> {
            mend(from, to);
            mend(to, from);
            timer.after(
                    Duration.ofNanos(random.nextLong(SimulationTimeouts.ELECTION_NANOS)),
                    () -> flap(from, to, times - 1, random));
        });
    }

    private void cutBoth(int from, int to) {
        processes.cut(from, to);
        processes.cut(to, from);
    }

    /** Repairs one direction of the link between two hosts. */
    private void mend(int from, int to) {
        network.mend(processes.address(from), processes.address(to));
    }

    /** Resets all connections between two hosts. */
    private void reset(int host, int other) {
        network.reset(processes.address(host), processes.address(other));
    }

    /**
     * Delays the messages that host {@code from} sends to host {@code to} by a random time of up to {@code nanos}.
     * Passing 0 removes the delay.
     */
    private void slowDown(int from, int to, long nanos) {
        network.slowDown(processes.address(from), processes.address(to), nanos);
    }

    /** Makes messages on all links arrive late and out of order. */
    private void slowDownAll(SplittableRandom random) {
        SimulatedNetwork.Conditions conditions = network.conditions();
        conditions.maxDelayNanos = 500_000 + random.nextLong(SimulationTimeouts.ELECTION_NANOS / 2);
        conditions.slow = random.nextInt(100);
    }

    /** Makes all links lose, duplicate, replay and damage some messages. */
    private void worsen(SplittableRandom random) {
        SimulatedNetwork.Conditions conditions = network.conditions();
        conditions.lost = random.nextInt(200);
        conditions.doubled = random.nextInt(100);
        conditions.replayed = random.nextInt(100);
        conditions.damaged = random.nextInt(50);
    }

    /** Resets all connections of a host repeatedly: in {@code times} rounds, a few milliseconds apart. */
    private void resets(int host, int times, SplittableRandom random) {
        if (timer.hasEnded() || times == 0) {
            return;
        }
        for (int other = 0; other < processes.hosts(); other++) {
            reset(host, other);
        }
        timer.after(
                Duration.ofNanos(random.nextLong(SimulationTimeouts.ELECTION_NANOS / 10)),
                () -> resets(host, times - 1, random));
    }
}
