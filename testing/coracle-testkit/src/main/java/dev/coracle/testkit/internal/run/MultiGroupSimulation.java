package dev.coracle.testkit.internal.run;

import dev.coracle.ClusterClient;
import dev.coracle.ClusterKind;
import dev.coracle.GroupType;
import dev.coracle.Heap;
import dev.coracle.StateMachine;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.Workload;
import dev.coracle.testkit.history.History;
import dev.coracle.testkit.internal.application.ApplicationVersionTracker;
import dev.coracle.testkit.internal.application.SimulatedApplication;
import dev.coracle.testkit.internal.application.WorkloadEffectsAdapter;
import dev.coracle.testkit.internal.base.FaultAndOperationFilter;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.HostedGroupTracker;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.RemoteClient;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.nemesis.AddressReuseFaults;
import dev.coracle.testkit.internal.nemesis.MembershipFaults;
import dev.coracle.testkit.internal.nemesis.RandomFaultInjector;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a cluster of multi-group hosts for one seed. Each group and each shard has its own {@link Workload},
 * clients and checkers.
 *
 * <p>A run has one group and a few shards, or many shards in one seed of forty. Small segments make the shared log
 * write a summary every few dozen commands. One seed in eight keeps the default snapshot limits, and another one in
 * eight gives the hosts a tiny heap. Every fault for members also applies to hosts, where it targets a random group,
 * except that no group moves back from disk to the heap.
 *
 * <p>After the faults, some seeds send a {@code PoisonRequestScenario} to one group. A third of the seeds end with
 * {@code HostDisasterScenarios}, which may bootstrap a new cluster from a backup or a survivor. A third of the
 * remaining seeds end with {@code RollingMaintenance}, which restarts hosts or replaces their volumes, guided only by
 * readiness and {@code canStop}.
 */
public final class MultiGroupSimulation<C, R extends @Nullable Object, S extends StateMachine<C, R>>
        implements SeededSimulationRun {
    /**
     * The possible numbers of client actions in a run, which are divided among its groups. Faults are injected until
     * all actions are done.
     */
    private static final List<Integer> ACTIONS = List.of(100, 100, 100, 150, 300);

    /**
     * The possible numbers of shards in a typical run. Most are small, because simulating an idle group costs about as
     * much as a busy one.
     */
    private static final List<Integer> SHARDS = List.of(1, 1, 2, 2, 3);

    /**
     * A heap so small that the memory budgets for messages, unwritten entries, caches and catching up hold only a few
     * commands.
     */
    private static final Heap TINY_HEAP = new Heap(128 << 10, true, 0);

    /**
     * The number of client actions in each group. The operations of group n are numbered starting at n times this
     * value.
     */
    private final int actionsPerGroup;

    private final long seed;
    private final boolean triesStaleName;
    private final boolean stopsApplications;
    private final boolean rollsOut;
    private final Supplier<? extends Workload<C, R, S>> workloads;
    private final FaultAndOperationFilter plan;
    private final SplittableRandom random;
    private final SimulationEnvironment processes;
    private final MultiGroupCluster cluster;
    private final GroupWorkload.Shared shared;

    /**
     * Whether the groups use the default snapshot settings instead of {@code snapshotEntries} and
     * {@code catchUpEntries}.
     */
    private final boolean usesDefaults;

    private final int snapshotEntries;
    private final int catchUpEntries;
    private final List<GroupWorkload<C, R, S>> loads = new ArrayList<>();
    private final CommonSimulationSteps steps;
    private final SimulatedOperator operator;
    private final RandomFaultInjector nemesis;
    private final HostApiChecker inspections;
    private final Set<String> callsDuringFaults = new TreeSet<>();
    private final FaultyReleaseScenario badRelease = new FaultyReleaseScenario();
    private final int firstGroups;
    private final boolean sendsHarmfulRequest;

    /**
     * The test that moves replicas between hosts. This field and {@code moves} are null if every group runs on all
     * hosts.
     */
    private final @Nullable ReplicaPlacementScenario placement;

    private final ReplicaPlacementScenario.@Nullable Run moves;

    /** Sets up the run. If {@code mayUseDisk} is true, some seeds keep one group's state on the simulated disks. */
    public MultiGroupSimulation(
            Supplier<? extends Workload<C, R, S>> workloads, long seed, Options options, boolean mayUseDisk) {
        this(workloads, seed, options, mayUseDisk, false);
    }

    /**
     * Sets up the run.
     *
     * @param places true to place each group on a subset of the hosts; false to run every group on all hosts
     */
    public MultiGroupSimulation(
            Supplier<? extends Workload<C, R, S>> workloads,
            long seed,
            Options options,
            boolean mayUseDisk,
            boolean places) {
        this.seed = seed;
        this.workloads = workloads;
        plan = options.plan();
        random = new SplittableRandom(seed);
        ReplicaPlacementScenario trial = places ? new ReplicaPlacementScenario(random.split(), this::violated) : null;
        placement = trial;
        int count =
                options.hosts() > 0 ? options.hosts() : trial != null ? trial.hosts() : random.nextInt(6) == 0 ? 5 : 3;
        int shards = random.nextInt(40) == 0 ? 8 + random.nextInt(12) : SHARDS.get(random.nextInt(SHARDS.size()));
        firstGroups = 1 + shards;
        int actions = ACTIONS.get(random.nextInt(ACTIONS.size()));
        actionsPerGroup = actions / firstGroups;
        usesDefaults = seed % 8 == 7;
        snapshotEntries = 10 + random.nextInt(actions / 5);
        catchUpEntries = random.nextInt(actions / 10);
        int heartbeatTicks = random.nextInt(8) == 0 ? 1 : 2 + random.nextInt(2);
        int segmentBytes = 8_192 << random.nextInt(3);
        Duration timeout = WorkloadSimulation.TIMEOUTS.get(random.nextInt(WorkloadSimulation.TIMEOUTS.size()));
        SimulatedClients.Settings settings =
                new SimulatedClients.Settings(random.nextBoolean(), random.nextBoolean(), timeout, firstGroups);
        processes = new SimulationEnvironment(random.nextLong());
        if (options.diary() != null) {
            processes.setDiary(options.diary());
        }
        ApplicationVersionTracker releases = new ApplicationVersionTracker(processes::violated);
        boolean isShortOfMemory = seed % 8 == 5;
        cluster = new MultiGroupCluster(processes, (host, builder) -> {
            builder.heartbeatTicks(heartbeatTicks)
                    .segmentBytes(segmentBytes)
                    .publisher(WorkloadEffectsAdapter.TOPIC, WorkloadEffectsAdapter.DISCARD)
                    .applicationVersion(releases.install(host));
            if (trial != null) {
                trial.configure(processes.numberOf(host), builder);
            }
            if (isShortOfMemory) {
                Objects.requireNonNull(host.process()).setHeap(TINY_HEAP);
            }
        });
        RequestSenderFactory gateways = new RequestSenderFactory(cluster);
        shared = new GroupWorkload.Shared(cluster, releases, gateways, settings, actionsPerGroup);
        boolean isService = random.nextInt(4) == 0;
        declare("orders", 0, random.nextInt(3) == 0 && mayUseDisk, isService);
        declare("carts", shards, false, false);
        steps = new CommonSimulationSteps(cluster, count, random);
        operator = steps.operator();
        RemoteClient<ClusterClient> console = steps.openConsole();
        inspections = new HostApiChecker(
                cluster,
                operator,
                gateways.remote(),
                this::acknowledgedIndex,
                releases,
                isService ? "orders" : "",
                random.split());
        nemesis = new RandomFaultInjector(
                cluster,
                random.split(),
                operator,
                options.faults(),
                plan,
                loads.stream().map(GroupWorkload::target).toList(),
                new MembershipFaults(cluster, operator, console),
                new AddressReuseFaults(cluster, ClusterKind.APPLICATION, () -> {
                    console.discardIfUnanswered();
                    gateways.remote().discardIfUnanswered();
                }),
                releases,
                !settings.leases());
        nemesis.setDeclareGroups(this::declareLater);
        moves = trial == null ? null : trial.on(cluster, operator, steps, nemesis::isInTrial);
        rollsOut = places
                ? seed % 3 == 0 && options.faults().contains(Fault.EMPTY_DISK)
                : SimulatedKubernetesRollout.isPartOf(seed, options.faults());
        stopsApplications = ApplicationStateScenario.isPartOf(seed, options.faults());
        triesStaleName = !places && options.faults().contains(Fault.STALE_NAME) && seed % 4 == 1;
        sendsHarmfulRequest = !places && options.faults().contains(Fault.HANGING_MACHINE) && random.nextInt(4) == 0;
    }

    /** Gives the groups that exist from the start in-place state machines. Call this method before {@link #run}. */
    public MultiGroupSimulation<C, R, S> withFilesInPlace() {
        loads.forEach(load -> load.group().keepFilesInPlace(random.split()));
        return this;
    }

    private void violated(Invariant invariant, String text) {
        processes.violated(invariant, text);
    }

    private void declare(String name, int shards, boolean onDisk, boolean isService) {
        Map<String, GroupWorkload<C, R, S>> declared = new LinkedHashMap<>();
        Map<String, SimulatedApplication<C, R, S>> applications = new LinkedHashMap<>();
        for (String group : MultiGroupCluster.groupNames(name, shards)) {
            FaultAndOperationFilter own = plan.fromOperation(loads.size() * actionsPerGroup);
            GroupWorkload<C, R, S> load =
                    new GroupWorkload<>(shared, group, onDisk, workloads.get(), own, random.split());
            loads.add(load);
            declared.put(group, load);
            applications.put(group, load.application());
        }

        Function<SimulatedMachine, GroupType<?, ?, ?>> types = host -> {
            GroupType<?, ?, ?> type = SimulatedApplication.type(name, host, applications, isService, group -> {
                        badRelease.beforeNewMachine(host, group);
                        return Objects.requireNonNull(declared.get(group)).newMachine(host);
                    })
                    .maxEntryBytes(WorkloadSimulation.MAX_COMMAND_BYTES);
            type = placement == null ? type : placement.withReplicas(type);
            return usesDefaults ? type : type.snapshotEntries(snapshotEntries).catchUpEntries(catchUpEntries);
        };
        if (placement != null) {
            placement.declare(
                    name, declared.values().stream().map(GroupWorkload::group).toList());
        }
        cluster.declare(name, shards, types);
        shared.gateways()
                .onDeclared(
                        name,
                        shards,
                        types.apply(shared.gateways().remote().process().host()));
    }

    private long acknowledgedIndex(HostedGroupTracker<?, ?> group) {
        return loads.stream()
                .filter(load -> load.group().equals(group))
                .mapToLong(GroupWorkload::acknowledgedIndex)
                .max()
                .orElse(0);
    }

    private boolean declareLater() {
        if (loads.size() > firstGroups) {
            return false;
        }
        declare("later", random.nextInt(3), false, false);
        for (GroupWorkload<C, R, S> load : loads.subList(firstGroups, loads.size())) {
            nemesis.add(load.target());
            load.begin();
        }
        return true;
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
        if (sendsHarmfulRequest) {
            loads.get(random.nextInt(loads.size())).harm(shared.gateways(), operator, loads, random.split());
            untilNanos =
                    processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos();
            steps.recover(untilNanos);
            steps.awaitCalls(untilNanos);
        }
        if (moves != null) {
            moves.awaitRest();
        }
        for (HostedGroupTracker<?, ?> group : cluster.hostedGroups()) {
            group.diskMachines().ifPresent(machines -> new FinalCheckpointCheck(group, machines, steps).run());
        }
        if (moves == null) {
            requireLeadersSpread();
        }
        steps.compareStates();
        // Finish with at most one extra scenario, such as a rollout, and only for some seeds. A scenario is expensive:
        // it takes longer than all the fault injection of a small run.
        SplittableRandom last = new SplittableRandom(~seed);
        if (moves != null) {
            moves.loseZone();
            if (rollsOut) {
                moves.rollOut();
            }
        } else if (rollsOut) {
            new SimulatedKubernetesRollout(cluster, steps, last).run();
        } else if (last.nextInt(3) == 0) {
            new HostDisasterScenarios(cluster, operator, shared.gateways()::type, last).run();
        } else if (last.nextInt(3) == 0) {
            new RollingMaintenance(cluster, operator, shared.gateways().remote(), last).run();
            steps.recover(
                    processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos());
        } else if (last.nextInt(3) == 0) {
            badRelease.run(cluster, steps, last);
        }
        Duration end = processes.time().plus(WorkloadSimulation.MAX_RUN_TIME);
        while (!canBeReadEverywhere()) {
            CommonSimulationSteps.require(
                    Invariant.RECOVERY,
                    processes.time().compareTo(end) < 0,
                    "the last queries are not answered: " + cluster);
            processes.run(CommonSimulationSteps.STEP);
            // Repair the cluster again in each iteration, because new damage may be found. A replica verifies its
            // checkpoint in the background, even after it has caught up.
            steps.recover(
                    processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos());
        }
        if (stopsApplications) {
            new ApplicationStateScenario(cluster, callsDuringFaults).run(operator.voters(), new SplittableRandom(seed));
        }
        if (triesStaleName) {
            new StaleDnsScenario(loads.get(0).target()).run(operator);
        }
        loads.forEach(GroupWorkload::requireLinearizable);
        return steps.report(
                seed,
                nemesis.done(),
                loads.stream()
                        .<History<?, ?>>map(load -> load.clients().history())
                        .toList());
    }

    private void runFaults() {
        if (!processes.runUntil(
                () -> loads.stream().allMatch(load -> load.group().leader() >= 0), SimulationTimeouts.RECOVERY_LIMIT)) {
            throw new Violation(Invariant.RECOVERY, "a group has no first leader: " + cluster, null);
        }
        loads.forEach(GroupWorkload::begin);
        inspections.begin();
        nemesis.begin();
        if (moves != null) {
            moves.begin();
        }
        // Wait only for the clients of the groups that exist now. A group that is declared later may not get created
        // for as long as faults are injected.
        List<GroupWorkload<C, R, S>> first = List.copyOf(loads);
        if (!processes.runUntil(() -> !nemesis.isInTrial() && areDone(first), WorkloadSimulation.MAX_RUN_TIME)) {
            throw new Violation(Invariant.EVERY_REQUEST_ENDS, "the clients are not done: " + cluster, null);
        }
        callsDuringFaults.addAll(cluster.calls().made());
        loads.forEach(GroupWorkload::end);
        inspections.end();
        nemesis.endFaults();
        if (moves != null) {
            moves.end();
        }
    }

    private boolean areDone(List<GroupWorkload<C, R, S>> groups) {
        for (GroupWorkload<C, R, S> load : groups) {
            if (!load.clients().areDone()) {
                return false;
            }
        }
        return true;
    }

    private boolean canBeReadEverywhere() {
        List<Integer> voters = operator.voters();
        return !voters.isEmpty()
                && voters.stream()
                        .allMatch(host -> host >= 0
                                && loads.stream()
                                        .allMatch(load ->
                                                !load.group().among(voters).contains(host)
                                                        || load.clients().askLastQueries(host)));
    }

    /** Asks each host to balance leadership until all hosts lead the same number of groups. */
    private void requireLeadersSpread() {
        long untilNanos =
                processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos();
        while (true) {
            steps.recover(untilNanos + SimulationTimeouts.RECOVERY_LIMIT.toNanos());
            IntSummaryStatistics led = operator.voters().stream()
                    .mapToInt(host -> (int) loads.stream()
                            .filter(load -> load.group().leader() == host)
                            .count())
                    .summaryStatistics();
            if (led.getMax() - led.getMin() <= 1) {
                return;
            }
            if (processes.time().toNanos() >= untilNanos) {
                throw new Violation(
                        Invariant.LEADERS_SPREAD,
                        "the hosts lead " + led.getMin() + " to " + led.getMax() + " groups: " + cluster,
                        null);
            }
            for (int host : operator.voters()) {
                var unused = cluster.call(
                        host, "RaftHost.balanceLeaders/0", Objects.requireNonNull(cluster.host(host))::balanceLeaders);
            }
            processes.run(CommonSimulationSteps.STEP);
        }
    }

    @Override
    public BitSet injectedNumbers() {
        return nemesis.injectedNumbers();
    }

    @Override
    public int operations() {
        return loads.size() * actionsPerGroup;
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
