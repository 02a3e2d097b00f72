package dev.coracle.testkit.internal.run;

import dev.coracle.ClusterClient;
import dev.coracle.ClusterKind;
import dev.coracle.RaftClient;
import dev.coracle.StateMachine;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Workload;
import dev.coracle.testkit.history.Model;
import dev.coracle.testkit.internal.application.ApplicationVersionTracker;
import dev.coracle.testkit.internal.application.DiskStateMachineFactory;
import dev.coracle.testkit.internal.application.SimulatedApplication;
import dev.coracle.testkit.internal.base.FaultAndOperationFilter;
import dev.coracle.testkit.internal.base.RequestIdEnvelope;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.check.CommandOutcomeChecker;
import dev.coracle.testkit.internal.cluster.ClientRequestSender;
import dev.coracle.testkit.internal.cluster.RemoteClient;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.cluster.SingleGroupCluster;
import dev.coracle.testkit.internal.nemesis.AddressReuseFaults;
import dev.coracle.testkit.internal.nemesis.FaultInjectionTarget;
import dev.coracle.testkit.internal.nemesis.MembershipFaults;
import dev.coracle.testkit.internal.nemesis.RandomFaultInjector;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs the simulation for one seed, with {@link SimulatedClients} that use the state machine of a {@link Workload}. */
public final class WorkloadSimulation<C, R extends @Nullable Object, S extends StateMachine<C, R>>
        implements SeededSimulationRun {
    public static final Duration MAX_RUN_TIME = Duration.ofMinutes(10);
    private static final int ACTIONS = 500;
    private static final int ACTIONS_ON_DISK = 150;
    static final int MAX_COMMAND_BYTES = 4_096 + RequestIdEnvelope.HEAD_BYTES;

    /**
     * Each run picks its clients' request timeout at random from this list. The shortest timeout expires while many
     * faults still last. The longest timeout outlasts any fault.
     */
    static final List<Duration> TIMEOUTS =
            List.of(Duration.ofMillis(300), Duration.ofSeconds(1), Duration.ofSeconds(1), Duration.ofSeconds(4));

    private final long seed;
    private final boolean triesStaleName;
    private final boolean stopsApplications;
    private final boolean rollsOut;
    private final int actions;
    private final SingleGroupCluster<RequestIdEnvelope<C>, RequestIdEnvelope<R>> cluster;
    private final SimulationEnvironment processes;
    private final CommonSimulationSteps steps;
    private final SimulatedOperator operator;
    private final RandomFaultInjector nemesis;
    private final Workload<C, R, S> workload;
    private final SimulatedClients<C, R, S> clients;
    private final InspectionApiChecker<C, R> inspections;
    private final @Nullable PoisonRequestScenario<C, R> harmfulRequest;
    private final Set<String> callsDuringFaults = new TreeSet<>();

    /**
     * Sets up the cluster, the clients and the fault injection for the run of one seed. If {@code onDisk} is true, the
     * state machines keep their state on the simulated disks, and the members take snapshots more often.
     */
    public WorkloadSimulation(Workload<C, R, S> workload, long seed, Options options, boolean onDisk) {
        FaultAndOperationFilter plan = options.plan();
        Consumer<String> diary = options.diary();

        this.seed = seed;
        this.actions = onDisk ? ACTIONS_ON_DISK : ACTIONS;
        SplittableRandom random = new SplittableRandom(seed);
        this.workload = workload;
        int count = options.hosts() > 0 ? options.hosts() : 3 + 2 * random.nextInt(2);
        int snapshotEntries = 10 + random.nextInt(onDisk ? 40 : 100);
        int heartbeatTicks = 1 + random.nextInt(3);
        int catchUpEntries = random.nextInt(onDisk ? 10 : 50);
        Duration timeout = TIMEOUTS.get(random.nextInt(TIMEOUTS.size()));
        SimulatedClients.Settings settings =
                new SimulatedClients.Settings(random.nextBoolean(), random.nextBoolean(), timeout, 1);
        int segmentBytes = 8_192 << random.nextInt(4);
        long pendingBytes = random.nextInt(4) == 0 ? 8_192 << random.nextInt(4) : 64 << 20;
        SplittableRandom priorities = new SplittableRandom(seed);
        SplittableRandom applicationRandom = random.split();
        processes = new SimulationEnvironment(random.nextLong());
        CommandOutcomeChecker ledger = new CommandOutcomeChecker(processes::violated);
        ApplicationVersionTracker releases = new ApplicationVersionTracker(processes::violated);
        SimulatedApplication<C, R, S> application =
                new SimulatedApplication<>(workload, ledger, releases, applicationRandom);
        cluster = new SingleGroupCluster<>(
                processes,
                application.commands(),
                application.results(),
                host -> newMachine(application, host),
                builder -> builder.snapshotEntries(snapshotEntries)
                        .priority(seed % 5 == 4 ? priorities.nextInt(3) : 0)
                        .heartbeatTicks(heartbeatTicks)
                        .catchUpEntries(catchUpEntries)
                        .segmentBytes(segmentBytes)
                        .maxEntryBytes(MAX_COMMAND_BYTES)
                        .maxPendingBytes(pendingBytes));
        cluster.machineChecker().diagnoseSnapshots();
        cluster.setBuilders(application::builder);
        if (diary != null) {
            processes.setDiary(diary);
        }
        if (onDisk) {
            DiskStateMachineFactory machines = new DiskStateMachineFactory(processes, random.split());
            cluster.setDiskMachines(machines);
            cluster.setAfterStart(machines::requireNoCheckpointOnHeap);
            application.setAtQuery(machines::onQuery);
        }
        steps = new CommonSimulationSteps(cluster, count, random);
        operator = steps.operator();
        SplittableRandom faultRandom = random.split();
        var remote = remoteClient(application, releases);
        RemoteClient<ClusterClient> console = steps.openConsole();
        clients = new SimulatedClients<>(
                cluster,
                application,
                ledger,
                (host, limit, draws) ->
                        new ClientRequestSender.Remote<>(cluster.calls(), remote, remote.get(), limit, draws),
                workload,
                random.split(),
                actions,
                plan,
                settings);
        inspections = new InspectionApiChecker<>(cluster, application, ledger, console, random.split());
        AddressReuseFaults others = new AddressReuseFaults(cluster, ClusterKind.APPLICATION, () -> {
            remote.discardIfUnanswered();
            console.discardIfUnanswered();
        });
        nemesis = new RandomFaultInjector(
                cluster,
                faultRandom,
                operator,
                options.faults(),
                plan,
                List.of(new FaultInjectionTarget(cluster, clients, inspections::write)),
                new MembershipFaults(cluster, operator, console),
                others,
                releases,
                !settings.leases());
        rollsOut = SimulatedKubernetesRollout.isPartOf(seed, options.faults());
        stopsApplications = ApplicationStateScenario.isPartOf(seed, options.faults());
        triesStaleName = options.faults().contains(Fault.STALE_NAME) && seed % 4 == 1;
        harmfulRequest = options.faults().contains(Fault.HANGING_MACHINE) && random.nextInt(3) == 0
                ? new PoisonRequestScenario<>(
                        cluster,
                        PoisonRequestScenario.sendersOf(cluster),
                        operator,
                        application,
                        List.of(inspections::write),
                        random.split())
                : null;
    }

    private RemoteClient<RaftClient<RequestIdEnvelope<C>, RequestIdEnvelope<R>>> remoteClient(
            SimulatedApplication<C, R, S> application, ApplicationVersionTracker releases) {
        return new RemoteClient<>(
                processes.bootClient(),
                world -> FrameworkAccess.get()
                        .open(
                                RaftClient.builder(application.commands(), application.results())
                                        .addresses(processes.addresses())
                                        .requestTimeout(SimulationTimeouts.REQUEST_TIMEOUT)
                                        .maxEntryBytes(MAX_COMMAND_BYTES)
                                        .commandVersion(releases::neededBy),
                                world),
                (process, client) -> cluster.calls().run(process, "RaftClient.close/0", client::close));
    }

    private StateMachine<RequestIdEnvelope<C>, RequestIdEnvelope<R>> newMachine(
            SimulatedApplication<C, R, S> application, SimulatedMachine host) {
        return application.newMachine(host, cluster.realFiles(), machine -> cluster.adapt(host, machine));
    }

    private void runFaults() {
        CommonSimulationSteps.require(
                Invariant.RECOVERY,
                processes.runUntil(() -> cluster.leader() >= 0, SimulationTimeouts.RECOVERY_LIMIT),
                "no first leader");
        clients.begin();
        inspections.begin(1);
        nemesis.begin();
        CommonSimulationSteps.require(
                Invariant.EVERY_REQUEST_ENDS,
                processes.runUntil(() -> clients.areDone() && !nemesis.isInTrial(), MAX_RUN_TIME),
                "the clients are not done");
        callsDuringFaults.addAll(cluster.calls().made());
        inspections.end();
        nemesis.endFaults();
    }

    /** Gives the members in-place state machines. Call this method before {@link #run}. */
    public WorkloadSimulation<C, R, S> withFilesInPlace() {
        cluster.keepFilesInPlace(new SplittableRandom(seed));
        return this;
    }

    @Override
    public SeedReport run() {
        runFaults();
        long untilNanos =
                processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos();
        steps.recover(untilNanos);
        while (!canBeReadEverywhere()) {
            processes.run(CommonSimulationSteps.STEP);
            steps.recover(untilNanos);
        }
        steps.awaitCalls(untilNanos + SimulationTimeouts.RECOVERY_LIMIT.toNanos());
        if (harmfulRequest != null) {
            harmfulRequest.run();
            untilNanos =
                    processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos();
            steps.recover(untilNanos);
            steps.awaitCalls(untilNanos);
        }
        cluster.diskMachines().ifPresent(machines -> new FinalCheckpointCheck(cluster, machines, steps).run());
        steps.compareStates();
        if (rollsOut) {
            new SimulatedKubernetesRollout(cluster, steps, new SplittableRandom(seed)).run();
        }
        new MemberDisasterScenarios(cluster, operator, new SplittableRandom(~seed)).run();
        while (!canBeReadEverywhere()) {
            CommonSimulationSteps.require(
                    Invariant.RECOVERY,
                    processes.time().compareTo(MAX_RUN_TIME) < 0,
                    "the last queries are not answered");
            processes.run(CommonSimulationSteps.STEP);
        }
        if (stopsApplications) {
            new ApplicationStateScenario(cluster, callsDuringFaults).run(operator.voters(), new SplittableRandom(seed));
        }
        if (triesStaleName) {
            new StaleDnsScenario(new FaultInjectionTarget(cluster, clients, inspections::write)).run(operator);
        }
        Model<?, Object, R> model = workload.model();
        if (model != null) {
            CommonSimulationSteps.requireLinearizable(model, clients.history());
        }
        return steps.report(seed, nemesis.done(), List.of(clients.history()));
    }

    private boolean canBeReadEverywhere() {
        for (int host = 0; host < processes.hosts(); host++) {
            // Query only current members. A removed member may still be running, but is not required to respond.
            if (operator.isMember(host) && !clients.askLastQueries(host)) {
                return false;
            }
        }
        return true;
    }

    @Override
    public BitSet injectedNumbers() {
        return nemesis.injectedNumbers();
    }

    @Override
    public int operations() {
        return actions;
    }

    @Override
    public Set<String> callsDuringFaults() {
        return callsDuringFaults;
    }

    @Override
    public void close() {
        cluster.close();
    }
}
