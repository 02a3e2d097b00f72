package dev.coracle.scenarios.run;

import dev.coracle.testkit.Fault;
import dev.coracle.testkit.internal.base.FaultAndOperationFilter;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.fault.DiskFaults;
import dev.coracle.testkit.internal.fault.FaultScheduler;
import dev.coracle.testkit.internal.fault.NetworkFaults;
import dev.coracle.testkit.internal.fault.ProcessFaults;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Injects random faults into the pods of a {@link SimulatedStatefulSet}, starting before the cluster is formed. Bootstrapping
 * the cluster and replacing a member take very little time, so randomly timed faults would rarely hit them. Each change
 * of a pod's volume is therefore followed by a burst of faults.
 */
public final class PodFaults {
    private static final Set<Fault> OF_PROCESSES =
            EnumSet.of(Fault.POWER, Fault.POWER_IN_WRITE, Fault.POWER_OF_ALL, Fault.KILL, Fault.CLOCK);
    private static final Set<Fault> OF_DISKS = EnumSet.of(Fault.SLOW_DISK, Fault.SYNC_ERROR, Fault.WRITE_ERROR);
    private static final Set<Fault> OF_NETWORKS = EnumSet.of(
            Fault.BRIDGE, Fault.ONE_WAY, Fault.FLAP, Fault.RESETS, Fault.SLOW_LINK, Fault.BAD_NETWORK, Fault.REPLAY);
    private static final Set<Fault> OTHERS =
            EnumSet.of(Fault.PAUSE, Fault.ISOLATE, Fault.PARTITION, Fault.EMPTY_DISK, Fault.REMOVE);

    private final SimulatedStatefulSet pods;
    private final SimulationEnvironment processes;
    private final SplittableRandom random;
    private final FaultAndOperationFilter plan;
    private final boolean reckless;
    private final FaultScheduler timer;
    private final NetworkFaults network;
    private final ProcessFaults processFaults;
    private final DiskFaults diskFaults;
    private final List<Fault> faults;
    private final Map<Fault, Integer> done = new EnumMap<>(Fault.class);
    private final BitSet injectedNumbers = new BitSet();
    private int faultsDrawn;

    /**
     * Creates a fault injector for the given pods.
     *
     * @param reckless whether more volumes may be lost than the cluster can survive
     */
    public PodFaults(
            SimulatedStatefulSet pods,
            SimulationEnvironment processes,
            SplittableRandom random,
            Set<Fault> allowed,
            FaultAndOperationFilter plan,
            boolean reckless) {
        this.pods = pods;
        this.processes = processes;
        this.random = random;
        this.plan = plan;
        this.reckless = reckless;
        timer = new FaultScheduler(processes);
        network = new NetworkFaults(processes, timer);
        processFaults = new ProcessFaults(processes, timer, true);
        diskFaults = new DiskFaults(processes, timer);
        faults = allowed.stream()
                .filter(fault -> OF_PROCESSES.contains(fault)
                        || OF_DISKS.contains(fault)
                        || OF_NETWORKS.contains(fault)
                        || OTHERS.contains(fault))
                .filter(fault -> fault == Fault.EMPTY_DISK || random.nextInt(3) > 0)
                .toList();
    }

    public void begin() {
        if (!faults.isEmpty()) {
            pods.setAtNewMember(() -> {
                for (int i = random.nextInt(3); i > 0; i--) {
                    injectWithin(SimulationTimeouts.ELECTION_NANOS << random.nextInt(3), () -> {});
                }
            });
            injectForEver();
        }
    }

    private void injectForEver() {
        injectWithin(25 * SimulationTimeouts.ELECTION_NANOS, this::injectForEver);
    }

    private void injectWithin(long nanos, Runnable next) {
        timer.unlessEnded(Duration.ofNanos(random.nextLong(nanos)), () -> {
            int number = faultsDrawn++;
            SplittableRandom own = random.split();
            Fault fault = faults.contains(Fault.EMPTY_DISK) && own.nextInt(3) == 0
                    ? Fault.EMPTY_DISK
                    : faults.get(own.nextInt(faults.size()));
            int host = own.nextInt(processes.hosts());
            if (plan.hasFault(number) && inject(fault, host, own)) {
                injectedNumbers.set(number);
                processes.note("fault " + number + ": " + fault + ", host " + host);
                done.merge(fault, 1, Integer::sum);
            }
            next.run();
        });
    }

    private boolean inject(Fault fault, int host, SplittableRandom own) {
        switch (fault) {
            case EMPTY_DISK -> {
                boolean loses = reckless ? pods.leavesATrace(host) : pods.canAffordToLose(host);
                if (loses) {
                    pods.loseVolume(host);
                }
                return loses;
            }
            case REMOVE -> {
                return !reckless && pods.remove(host);
            }
            case PAUSE -> processes.pause(host, Duration.ofNanos(own.nextLong(20 * SimulationTimeouts.ELECTION_NANOS)));
            case ISOLATE, PARTITION -> {
                if (fault == Fault.ISOLATE) {
                    processes.isolate(host);
                } else {
                    network.partition(own);
                }
                // Let this partition last longer than usual. It should sometimes outlast the time for which new pods
                // wait before they bootstrap a cluster.
                timer.after(Duration.ofNanos(own.nextLong(80 * SimulationTimeouts.ELECTION_NANOS)), processes::mend);
            }
            default -> {
                if (OF_PROCESSES.contains(fault)) {
                    return processFaults.inject(fault, host, own);
                }
                return OF_DISKS.contains(fault)
                        ? diskFaults.inject(fault, host, own)
                        : network.inject(fault, host, own);
            }
        }
        return true;
    }

    /** Stops injecting faults, and repairs the network and the hosts. */
    public void end() {
        timer.end();
        processes.endFaults();
    }

    /** Returns how often each kind of fault was injected. */
    public Map<Fault, Integer> done() {
        return done;
    }

    /** Returns the sequence numbers of the randomly drawn faults that were injected rather than skipped. */
    public BitSet injectedNumbers() {
        return injectedNumbers;
    }
}
