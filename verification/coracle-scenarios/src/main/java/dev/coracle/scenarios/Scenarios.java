package dev.coracle.scenarios;

import dev.coracle.scenarios.bank.InMemoryAccount;
import dev.coracle.scenarios.bank.SimulatedBank;
import dev.coracle.scenarios.registers.RegisterWorkload;
import dev.coracle.scenarios.run.AdminOperationsSimulation;
import dev.coracle.scenarios.run.EffectSimulation;
import dev.coracle.scenarios.run.KeyValueStoreSimulation;
import dev.coracle.scenarios.run.LowCapacitySimulation;
import dev.coracle.scenarios.run.StatefulSetSimulation;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Simulation;
import dev.coracle.testkit.TestkitAccess;
import dev.coracle.testkit.internal.run.MultiGroupSimulation;
import dev.coracle.testkit.internal.run.WorkloadSimulation;

/** The simulations with which Coracle tests itself, and which {@code ./coracle simulate} runs. */
public final class Scenarios {
    private Scenarios() {}

    /** Returns a simulation of a key-value state machine with registers, counters and lists. */
    public static Simulation<?, ?, ?> ofRegisters() {
        return Simulation.of(RegisterWorkload::new);
    }

    /**
     * Returns a simulation of the key-value workload of {@link #ofRegisters}, with the state kept in a
     * {@link dev.coracle.DiskStateMachine} on the simulated disks. Each run has fewer client actions than with
     * {@code ofRegisters}, and adds faults that affect checkpoints (snapshots made of files). A quarter of the seeds
     * start with in-memory state machines and switch to on-disk ones in a rolling upgrade.
     */
    public static Simulation<?, ?, ?> ofRegistersOnDisk() {
        // Pad the commands, so that leaders send checkpoints. A leader sends one only if it is smaller than the log
        // entries that the follower lacks.
        return TestkitAccess.simulation(
                (seed, options) -> new WorkloadSimulation<>(new RegisterWorkload(500), seed, options, true));
    }

    /**
     * Returns a simulation of the key-value workload of {@link #ofRegisters}, with the state kept in an
     * {@link dev.coracle.InPlaceStateMachine} on the simulated disks. Even seeds use standalone members. Odd seeds use
     * hosts, and half of those move replicas.
     */
    public static Simulation<?, ?, ?> ofRegistersInPlace() {
        return TestkitAccess.simulation((seed, options) -> seed % 2 == 0
                ? new WorkloadSimulation<>(new RegisterWorkload(), seed, options, false).withFilesInPlace()
                : new MultiGroupSimulation<>(() -> new RegisterWorkload(100), seed, options, false, seed % 4 == 3)
                        .withFilesInPlace());
    }

    /**
     * Returns a simulation of a {@link dev.coracle.store.Store} cluster and of client processes that use the store's
     * locks, elections, maps and counters. Faults are injected into the client processes too.
     *
     * <p>The method {@link Simulation#only} can replay a run with a subset of its faults and operations. For that purpose, a
     * fault in a client process counts as an operation, so list it in that method's second argument.
     */
    public static Simulation<?, ?, ?> ofSharedStructures() {
        return TestkitAccess.simulation(KeyValueStoreSimulation::new);
    }

    /**
     * Returns a simulation of members that are deployed like the pods of a Kubernetes StatefulSet: all of them start
     * with the same list of initial members ({@link dev.coracle.RaftBuilder#founders}). The members start in any order
     * and sometimes lose their disks, and no operator intervenes. {@link Simulation#hosts} sets the number of initial members,
     * which is at least three.
     */
    public static Simulation<?, ?, ?> ofPods() {
        return TestkitAccess.simulation(StatefulSetSimulation::new);
    }

    /**
     * Returns a simulation of {@link dev.coracle.RaftHost}s that run the key-value workload of {@link #ofRegisters} in
     * one group and in a set of shards. Every invariant is checked for each group. For a third of the random seeds, one
     * group uses an on-disk state machine.
     */
    public static Simulation<?, ?, ?> ofHosts() {
        return TestkitAccess.simulation(
                (seed, options) -> new MultiGroupSimulation<>(() -> new RegisterWorkload(100), seed, options, true));
    }

    /**
     * Returns a simulation of state machines that publish events, set timers and send messages to other groups, and of
     * clients that retry with idempotency keys. A run uses standalone members if its random seed is even, and
     * multi-group hosts if the seed is odd. Half of the runs end by restoring the cluster to an older state.
     */
    public static Simulation<?, ?, ?> ofEffects() {
        return TestkitAccess.simulation(EffectSimulation::new);
    }

    /**
     * Returns a simulation of replica placement on up to nine hosts in up to three zones. Each group has a
     * {@linkplain dev.coracle.GroupType#replicas configured number of replicas}, which are moved between hosts while
     * faults are injected.
     *
     * <p>The workload depends on the random seed. A quarter of the runs use the workload of {@link #ofEffects}, an
     * eighth use groups of unequal sizes on hosts with little capacity, and the rest use the workload of
     * {@link #ofHosts()}.
     */
    public static Simulation<?, ?, ?> ofPlacement() {
        return TestkitAccess.simulation((seed, options) -> seed % 4 == 3
                ? new EffectSimulation(seed, options, true)
                : seed % 8 == 0 && options.hosts() == 0
                        ? new LowCapacitySimulation(seed, options)
                        : new MultiGroupSimulation<>(() -> new RegisterWorkload(100), seed, options, true, true));
    }

    /**
     * Returns a simulation of a bank application on at least four hosts, in which operators concurrently deploy,
     * create, delete, move, back up, restore, repair and recover groups. It checks that no money or event is lost
     * without being reported; see {@link Invariant#LOSSES_ARE_REPORTED}.
     *
     * <p>The method {@link Simulation#only} can replay a run with a subset of its operations. In this simulation, an operation is
     * an operator's action, not a client request. The {@link SeedReport} of a run does not count elections, commands or
     * snapshots.
     */
    public static Simulation<?, ?, ?> ofBank() {
        return TestkitAccess.simulation((seed, options) -> new AdminOperationsSimulation(
                seed, options, (site, random) -> new SimulatedBank(site, InMemoryAccount::new, random)));
    }
}
