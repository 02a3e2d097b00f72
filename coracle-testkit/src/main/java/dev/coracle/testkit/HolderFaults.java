package dev.coracle.testkit;

import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** The faults that put leases to the test, and so last about a TTL. Most strike the processes that connect to a store. */
final class HolderFaults {
    /** A member's clock may be fast by a tenth, so the rates then differ by just under the third that leases allow. */
    private static final int SLOWEST_PARTS_PER_MILLION = -170_000;

    private final SimulatedCluster<?, ?> cluster;
    private final StoreProcesses processes;
    private final List<Fault> faults;
    private final long ttlNanos;
    private final boolean clocksJump;
    private final Map<Fault, Integer> done = new EnumMap<>(Fault.class);

    HolderFaults(
            SimulatedCluster<?, ?> cluster,
            StoreProcesses processes,
            Set<Fault> allowed,
            Duration ttl,
            boolean clocksJump) {
        this.cluster = cluster;
        this.processes = processes;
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
                        Fault.HANGING_MACHINE)
                .filter(allowed::contains)
                .toList();
    }

    /** What was done, and how often. */
    Map<Fault, Integer> done() {
        return done;
    }

    /** Does something to one process. */
    void strike(SplittableRandom chance) {
        if (faults.isEmpty()) {
            return;
        }
        Fault fault = faults.get(chance.nextInt(faults.size()));
        if (fault == Fault.HANGING_MACHINE) {
            blindLeader(chance);
            return;
        }
        // The members suffer all other faults from the nemesis.
        List<StoreProcess> victims = fault == Fault.CLOSE ? processes.running() : processes.connected();
        if (victims.isEmpty()) {
            return;
        }
        StoreProcess victim = victims.get(chance.nextInt(victims.size()));
        cluster.note("the holder " + victim + ": " + fault);
        done.merge(fault, 1, Integer::sum);
        strike(fault, victim, chance);
    }

    /** Keeps the leader from applying the renewals that it commits, until it takes their leases for expired. */
    private void blindLeader(SplittableRandom chance) {
        int leader = cluster.leader();
        if (leader >= 0) {
            cluster.note("host " + leader + ": applies nothing for longer than a TTL");
            done.merge(Fault.HANGING_MACHINE, 1, Integer::sum);
            cluster.host(leader).hangMachine(chance.nextLong(ttlNanos, ttlNanos * 3 / 2));
        }
    }

    private void strike(Fault fault, StoreProcess victim, SplittableRandom chance) {
        Host host = victim.process().host();
        SimulatedNetwork network = cluster.network();
        switch (fault) {
            case KILL -> host.kill();
            case CLOSE -> processes.close(victim);
            case PAUSE -> {
                if (chance.nextInt(3) == 0) {
                    victim.process().pause(chance.nextLong(2 * ttlNanos));
                } else {
                    // The worst case for a lease: it wakes up with an old answer and a slow clock, and gets no newer
                    // one.
                    victim.process().pause(chance.nextLong(ttlNanos / 5, ttlNanos / 2));
                    host.setDrift(SLOWEST_PARTS_PER_MILLION);
                    strike(Fault.ISOLATE, victim, chance);
                }
            }
            case ISOLATE, DEAF -> {
                for (String member : cluster.addresses()) {
                    network.cut(member, host.address());
                    if (fault == Fault.ISOLATE) {
                        network.cut(host.address(), member);
                    }
                }
                healLater(host, chance);
            }
            case SLOW_LINK -> {
                cluster.addresses()
                        .forEach(member -> network.slowDown(host.address(), member, chance.nextLong(2 * ttlNanos)));
                healLater(host, chance);
            }
            case RESET -> cluster.addresses().forEach(member -> network.reset(host.address(), member));
            case CLOCK -> {
                if (clocksJump && chance.nextBoolean()) {
                    host.jumpClock(chance.nextLong(2 * ttlNanos));
                } else {
                    host.setDrift(
                            chance.nextBoolean()
                                    ? SLOWEST_PARTS_PER_MILLION
                                    : chance.nextInt(SLOWEST_PARTS_PER_MILLION, 200_000));
                }
            }
            default -> throw new IllegalArgumentException("fault: " + fault + " is none of a holder");
        }
    }

    private void healLater(Host host, SplittableRandom chance) {
        cluster.after(
                Duration.ofNanos(chance.nextLong(3 * ttlNanos)),
                () -> cluster.addresses().forEach(member -> cluster.network().heal(host.address(), member)));
    }
}
