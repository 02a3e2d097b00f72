package dev.coracle.testkit.internal.run;

import dev.coracle.ClusterClient;
import dev.coracle.ClusterKind;
import dev.coracle.RaftClient;
import dev.coracle.StateMachine;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Workload;
import dev.coracle.testkit.history.Model;
import dev.coracle.testkit.internal.application.Application;
import dev.coracle.testkit.internal.application.DiskMachines;
import dev.coracle.testkit.internal.application.Releases;
import dev.coracle.testkit.internal.base.Numbered;
import dev.coracle.testkit.internal.base.Plan;
import dev.coracle.testkit.internal.base.Timing;
import dev.coracle.testkit.internal.check.CommandLedger;
import dev.coracle.testkit.internal.cluster.Cluster;
import dev.coracle.testkit.internal.cluster.Gateway;
import dev.coracle.testkit.internal.cluster.Operator;
import dev.coracle.testkit.internal.cluster.RemoteClient;
import dev.coracle.testkit.internal.nemesis.MemberFaults;
import dev.coracle.testkit.internal.nemesis.Nemesis;
import dev.coracle.testkit.internal.nemesis.OtherClusters;
import dev.coracle.testkit.internal.nemesis.Target;
import dev.coracle.testkit.internal.world.Host;
import dev.coracle.testkit.internal.world.Processes;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs the simulation for one seed, with {@link Clients} that use the state machine of a {@link Workload}. */
public final class WorkloadRun<C, R extends @Nullable Object, S extends StateMachine<C, R>> implements SeedRun {
    static final Duration MAX_RUN_TIME = Duration.ofMinutes(10);
    private static final int ACTIONS = 500;
    private static final int ACTIONS_ON_DISK = 150;
    static final int MAX_COMMAND_BYTES = 4_096 + Numbered.HEAD_BYTES;

    /**
     * Each run picks its clients' request timeout at random from this list. The shortest timeout expires while many
     * faults still last. The longest timeout outlasts any fault.
     */
    static final List<Duration> TIMEOUTS =
            List.of(Duration.ofMillis(300), Duration.ofSeconds(1), Duration.ofSeconds(1), Duration.ofSeconds(4));

    private final long seed;
    private final boolean triesStaleName;
    private final boolean rollsOut;
    private final int actions;
    private final Cluster<Numbered<C>, Numbered<R>> cluster;
    private final Processes processes;
    private final RunSteps steps;
    private final Operator operator;
    private final Nemesis nemesis;
    private final Workload<C, R, S> workload;
    private final Clients<C, R, S> clients;
    private final Inspections<C, R> inspections;
    private final @Nullable HarmfulRequest<C, R> harmfulRequest;
    private final Set<String> callsDuringFaults = new TreeSet<>();

    /**
     * Sets up the cluster, the clients and the fault injection for the run of one seed. If {@code onDisk} is true, the
     * state machines keep their state on the simulated disks, and the members take snapshots more often.
     */
    public WorkloadRun(Workload<C, R, S> workload, long seed, Options options, boolean onDisk) {
        Plan plan = options.plan();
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
        Clients.Settings settings = new Clients.Settings(random.nextBoolean(), random.nextBoolean(), timeout, 1);
        int segmentBytes = 8_192 << random.nextInt(4);
        long pendingBytes = random.nextInt(4) == 0 ? 8_192 << random.nextInt(4) : 64 << 20;
        SplittableRandom applicationRandom = random.split();
        processes = new Processes(random.nextLong());
        CommandLedger ledger = new CommandLedger(processes::violated);
        Releases releases = new Releases(processes::violated);
        Application<C, R, S> application = new Application<>(workload, ledger, releases, applicationRandom);
        cluster = new Cluster<>(
                processes,
                application.commands(),
                application.results(),
                host -> application.newMachine(host, machine -> adapt(host, machine)),
                builder -> builder.snapshotEntries(snapshotEntries)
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
            DiskMachines machines = new DiskMachines(processes, random.split());
            cluster.setDiskMachines(machines);
            cluster.setAfterStart(machines::requireNoCheckpointOnHeap);
            application.setAtQuery(machines::onQuery);
        }
        steps = new RunSteps(cluster, count, random);
        operator = steps.operator();
        SplittableRandom faultRandom = random.split();
        var remote = remoteClient(application, releases);
        RemoteClient<ClusterClient> console = steps.openConsole();
        clients = new Clients<>(
                cluster,
                application,
                ledger,
                (host, limit, draws) -> new Gateway.Remote<>(cluster.calls(), remote, remote.get(), limit, draws),
                workload,
                random.split(),
                actions,
                plan,
                settings);
        inspections = new Inspections<>(cluster, application, ledger, console, random.split());
        OtherClusters others = new OtherClusters(cluster, ClusterKind.APPLICATION, () -> {
            remote.discardIfUnanswered();
            console.discardIfUnanswered();
        });
        nemesis = new Nemesis(
                cluster,
                faultRandom,
                operator,
                options.faults(),
                plan,
                List.of(new Target(cluster, clients, inspections::write)),
                new MemberFaults(cluster, operator, console),
                others,
                releases,
                !settings.leases());
        rollsOut = Rollout.isPartOf(seed, options.faults());
        triesStaleName = options.faults().contains(Fault.STALE_NAME) && seed % 4 == 1;
        harmfulRequest = options.faults().contains(Fault.HANGING_MACHINE) && random.nextInt(3) == 0
                ? new HarmfulRequest<>(
                        cluster,
                        HarmfulRequest.sendersOf(cluster),
                        operator,
                        application,
                        List.of(inspections::write),
                        random.split())
                : null;
    }

    private RemoteClient<RaftClient<Numbered<C>, Numbered<R>>> remoteClient(
            Application<C, R, S> application, Releases releases) {
        return new RemoteClient<>(
                processes.bootClient(),
                world -> RaftClient.builder(application.commands(), application.results())
                        .addresses(processes.addresses())
                        .requestTimeout(Timing.REQUEST_TIMEOUT)
                        .maxEntryBytes(MAX_COMMAND_BYTES)
                        .commandVersion(releases::neededBy)
                        .open(world),
                (process, client) -> cluster.calls().run(process, "RaftClient.close/0", client::close));
    }

    private StateMachine<C, R> adapt(Host host, StateMachine<C, R> machine) {
        return cluster.adapt(host, machine);
    }

    private void runFaults() {
        RunSteps.require(
                Invariant.RECOVERY,
                processes.runUntil(() -> cluster.leader() >= 0, Timing.RECOVERY_LIMIT),
                "no first leader");
        clients.begin();
        inspections.begin(1);
        nemesis.begin();
        RunSteps.require(
                Invariant.EVERY_REQUEST_ENDS,
                processes.runUntil(() -> clients.areDone() && !nemesis.isInTrial(), MAX_RUN_TIME),
                "the clients are not done");
        callsDuringFaults.addAll(cluster.calls().made());
        inspections.end();
        nemesis.endFaults();
    }

    @Override
    public SeedReport run() {
        runFaults();
        long untilNanos = processes.time().plus(Timing.RECOVERY_LIMIT).toNanos();
        steps.recover(untilNanos);
        while (!canBeReadEverywhere()) {
            processes.run(RunSteps.STEP);
            steps.recover(untilNanos);
        }
        steps.awaitCalls(untilNanos + Timing.RECOVERY_LIMIT.toNanos());
        if (harmfulRequest != null) {
            harmfulRequest.run();
            untilNanos = processes.time().plus(Timing.RECOVERY_LIMIT).toNanos();
            steps.recover(untilNanos);
            steps.awaitCalls(untilNanos);
        }
        cluster.diskMachines().ifPresent(machines -> new FinalCheckpoints(cluster, machines, steps).run());
        steps.compareStates();
        if (rollsOut) {
            new Rollout(cluster, steps, new SplittableRandom(seed)).run();
        }
        new MemberScenarios(cluster, operator, new SplittableRandom(~seed)).run();
        while (!canBeReadEverywhere()) {
            RunSteps.require(
                    Invariant.RECOVERY,
                    processes.time().compareTo(MAX_RUN_TIME) < 0,
                    "the last queries are not answered");
            processes.run(RunSteps.STEP);
        }
        if (triesStaleName) {
            new StaleNameTrial(new Target(cluster, clients, inspections::write)).run(operator);
        }
        Model<?, Object, R> model = workload.model();
        if (model != null) {
            RunSteps.requireLinearizable(model, clients.history());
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
