package dev.coracle.scenarios.run;

import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StartException;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.node.StorageException;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulatedNetwork;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * Starts empty machines at the addresses of removed founders while the cluster cannot reach them, as if their names did
 * not resolve yet. They may bootstrap a second cluster, which must acknowledge no write once the first can reach them.
 */
final class UnreachableFoundersScenario {
    private static final Duration STEP = SimulationTimeouts.REQUEST_TIMEOUT.dividedBy(4);

    /** The number of steps in which the first cluster must have called. A probe may first have to time out. */
    private static final int STEPS_TO_CALL = 24;

    private final SimulationEnvironment processes;
    private final SplittableRandom random;
    private final List<String> addresses;
    private final Supplier<RaftBuilder<Integer, ?, ?>> builders;
    private boolean wasCalled;

    /** Creates the scenario for the founders at {@code addresses}, whose own pods must stay down. */
    UnreachableFoundersScenario(
            SimulationEnvironment processes,
            SplittableRandom random,
            List<String> addresses,
            Supplier<RaftBuilder<Integer, ?, ?>> builders) {
        this.processes = processes;
        this.random = random;
        this.addresses = addresses;
        this.builders = builders;
    }

    void run() {
        processes.note("empty founders return, and cannot be reached at first");
        for (String member : processes.addresses()) {
            if (!addresses.contains(member)) {
                addresses.forEach(founder -> processes.network().cut(member, founder));
            }
        }
        List<SimulatedMachine> machines =
                addresses.stream().map(processes::addOutsider).toList();
        pass(machines, random.nextInt(STEPS_TO_CALL), true);
        processes.mend();
        pass(machines, STEPS_TO_CALL, false);
        wasCalled = true;
        pass(machines, STEPS_TO_CALL, true);
    }

    private void pass(List<SimulatedMachine> machines, int steps, boolean crashes) {
        for (int step = 0; step < steps; step++) {
            for (SimulatedMachine machine : machines) {
                if (!machine.isUp()) {
                    SimProcess process = processes.boot(machine);
                    // The checkers of the first cluster must not take these members for its own.
                    process.observe(0, new SimulatedNetwork.Observer() {});
                    process.start(() -> start(machine.address(), process));
                } else if (crashes && random.nextInt(30) == 0) {
                    machine.crash();
                }
            }
            processes.run(STEP);
        }
    }

    private void start(String address, SimProcess process) {
        try {
            write(
                    FrameworkAccess.get()
                            .start(
                                    builders.get().raftAddress(address).founders(addresses.toArray(String[]::new)),
                                    process.world()),
                    process);
        } catch (StartException | StorageException e) {
            processes.note(address + " does not start: " + e.getMessage());
        }
    }

    private void write(Raft<Integer, ?, ?> raft, SimProcess process) {
        var unused = raft.propose(0).thenRun(() -> {
            if (wasCalled) {
                processes.violated(
                        Invariant.CLUSTERS_APART,
                        "the founder at " + raft.raftAddress() + " serves a second cluster that the first can reach");
            }
        });
        process.after(STEP.toNanos(), () -> write(raft, process));
    }
}
