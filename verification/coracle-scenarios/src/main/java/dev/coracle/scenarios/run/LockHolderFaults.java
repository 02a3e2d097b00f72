package dev.coracle.scenarios.run;

import dev.coracle.testkit.Fault;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.SingleGroupCluster;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulatedNetwork;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Injects faults that test the leases through which clients hold locks in a store. Each fault lasts about as long as a
 * lease's TTL. Most faults hit remote clients, which are processes that use the store without running a member.
 */
public final class LockHolderFaults {
    /**
     * The largest clock drift given to a lock holder: 17% slow. Leases tolerate a member's clock that runs a third
     * faster than the holder's. A simulated member's clock may run 10% fast, and 1.1 / 0.83 is just below 4/3.
     */
    private static final int SLOWEST_PARTS_PER_MILLION = -170_000;

    private final SingleGroupCluster<?, ?> cluster;
    private final SimulationEnvironment processes;
    private final StoreProcessRegistry storeProcesses;
    private final List<Fault> faults;
    private final long ttlNanos;
    private final boolean clocksJump;
    private final Map<Fault, Integer> done = new EnumMap<>(Fault.class);

    public LockHolderFaults(
            SingleGroupCluster<?, ?> cluster,
            StoreProcessRegistry storeProcesses,
            Set<Fault> allowed,
            Duration ttl,
            boolean clocksJump) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.storeProcesses = storeProcesses;
        this.clocksJump = clocksJump;
        ttlNanos = ttl.toNanos();
        faults = Stream.of(
                        Fault.KILL,
                        Fault.CLOSE,
                        Fault.PAUSE,
                        Fault.PAUSE,
                        Fault.ISOLATE,
                        Fault.DEAF,
                        Fault.SLOW_LINK,
                        Fault.RESET,
                        Fault.CLOCK,
                        Fault.HANGING_MACHINE,
                        Fault.HANGING_DISK)
                .filter(allowed::contains)
                .toList();
    }

    /** Returns how many times each kind of fault was injected. */
    public Map<Fault, Integer> done() {
        return done;
    }

    /** Injects one random fault into one random process. */
    public void inject(SplittableRandom random) {
        if (faults.isEmpty()) {
            return;
        }
        Fault fault = faults.get(random.nextInt(faults.size()));
        if (fault == Fault.HANGING_MACHINE) {
            hangLeadersMachine(random);
            return;
        }
        if (fault == Fault.HANGING_DISK) {
            stallFollower(random);
            return;
        }
        // Inject CLOSE into a member or a remote client. Inject the other faults only into remote clients, because the
        // class RandomFaultInjector already injects them into members.
        List<StoreProcess> victims = fault == Fault.CLOSE ? storeProcesses.running() : storeProcesses.connected();
        if (victims.isEmpty()) {
            return;
        }
        StoreProcess victim = victims.get(random.nextInt(victims.size()));
        processes.note("the holder " + victim + ": " + fault);
        done.merge(fault, 1, Integer::sum);
        inject(fault, victim, random);
    }

    /**
     * Blocks the leader's state machine for longer than the TTL of a store lease. Meanwhile the leader commits lease
     * renewals but cannot apply them. This tests the case in which renewed leases look expired to the leader.
     */
    private void hangLeadersMachine(SplittableRandom random) {
        int leader = cluster.leader();
        if (leader >= 0) {
            processes.note("host " + leader + ": applies nothing for longer than a TTL");
            done.merge(Fault.HANGING_MACHINE, 1, Integer::sum);
            processes.host(leader).hangMachine(random.nextLong(ttlNanos, ttlNanos * 3 / 2));
        }
    }

    /**
     * Makes a follower's disk hang for longer than the TTL of a store lease. The hang is often long enough that the
     * store client in the follower's process gives up on its local member and asks the leader.
     */
    private void stallFollower(SplittableRandom random) {
        int host = random.nextInt(processes.hosts());
        if (host != cluster.leader()) {
            processes.note("host " + host + ": writes nothing for longer than a TTL");
            done.merge(Fault.HANGING_DISK, 1, Integer::sum);
            processes.host(host).hangDisk(ttlNanos + random.nextLong(20 * SimulationTimeouts.ELECTION_NANOS));
        }
    }

    private void inject(Fault fault, StoreProcess victim, SplittableRandom random) {
        SimulatedMachine host = victim.process().host();
        SimulatedNetwork network = processes.network();
        switch (fault) {
            case KILL -> host.kill();
            case CLOSE -> storeProcesses.close(victim);
            case PAUSE -> {
                if (random.nextInt(3) == 0) {
                    victim.process().pause(random.nextLong(2 * ttlNanos));
                } else {
                    // Make the lock holder overestimate, as much as possible, the time left on its store lease. Three
                    // faults combine. A pause makes the holder read the reply to a lease renewal late. A slow clock
                    // makes the lease seem to last longer. Network isolation keeps the holder from receiving newer
                    // replies.
                    victim.process().pause(random.nextLong(ttlNanos / 5, ttlNanos / 2));
                    host.setDrift(SLOWEST_PARTS_PER_MILLION);
                    inject(Fault.ISOLATE, victim, random);
                }
            }
            case ISOLATE, DEAF -> {
                for (String member : processes.addresses()) {
                    network.cut(member, host.address());
                    if (fault == Fault.ISOLATE) {
                        network.cut(host.address(), member);
                    }
                }
                healLater(host, random);
            }
            case SLOW_LINK -> {
                processes
                        .addresses()
                        .forEach(member -> network.slowDown(host.address(), member, random.nextLong(2 * ttlNanos)));
                healLater(host, random);
            }
            case RESET -> processes.addresses().forEach(member -> network.reset(host.address(), member));
            case CLOCK -> {
                if (clocksJump && random.nextBoolean()) {
                    host.jumpClock(random.nextLong(2 * ttlNanos));
                } else {
                    host.setDrift(
                            random.nextBoolean()
                                    ? SLOWEST_PARTS_PER_MILLION
                                    : random.nextInt(SLOWEST_PARTS_PER_MILLION, 200_000));
                }
            }
            default -> throw new IllegalArgumentException("fault: " + fault + " is none of a holder");
        }
    }

    private void healLater(SimulatedMachine host, SplittableRandom random) {
        processes.after(
                Duration.ofNanos(random.nextLong(3 * ttlNanos)),
                () -> processes
                        .addresses()
                        .forEach(member -> processes.network().heal(host.address(), member)));
    }
}
