package dev.coracle.testkit;

import dev.coracle.ClusterClient;
import dev.coracle.ClusterKind;
import dev.coracle.RaftClient;
import dev.coracle.StateMachine;
import dev.coracle.testkit.history.Model;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The world of a seed in which {@link Clients} use the state machine of a {@link Workload}. */
final class WorkloadRun<C, R extends @Nullable Object, S extends StateMachine<C, R>> implements SeedRun {
    private static final Duration LONGEST = Duration.ofMinutes(10);
    private static final int ACTIONS = 500;
    private static final int ACTIONS_ON_DISK = 150;
    private static final int MOST_COMMAND_BYTES = 4_096 + Numbered.HEAD_BYTES;

    /** How long clients let members try: shorter than many faults last, longer than most, longer than all. */
    private static final List<Duration> TIMEOUTS =
            List.of(Duration.ofMillis(300), Duration.ofSeconds(1), Duration.ofSeconds(1), Duration.ofSeconds(4));

    private final long seed;
    private final int actions;
    private final SimulatedCluster<Numbered<C>, Numbered<R>> cluster;
    private final Stage stage;
    private final Operator operator;
    private final Nemesis nemesis;
    private final Workload<C, R, S> workload;
    private final Clients<C, R, S> clients;
    private final Inspections<C, R> inspections;
    private final @Nullable HarmfulRequest<C, R> harmfulRequest;
    private final Set<String> callsDuringFaults = new TreeSet<>();

    /** With {@code onDisk}, the workload's machines run within {@link DiskMachines}, and take snapshots more often. */
    WorkloadRun(Workload<C, R, S> workload, long seed, Options options, boolean onDisk) {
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
        Clients.Manners manners = new Clients.Manners(random.nextBoolean(), random.nextBoolean(), timeout);
        int segmentBytes = 8_192 << random.nextInt(4);
        long pendingBytes = random.nextInt(4) == 0 ? 8_192 << random.nextInt(4) : 64 << 20;
        Ledger ledger = new Ledger(this::violated);
        Releases releases = new Releases(this::violated);
        Application<C, R, S> application = new Application<>(workload, ledger, releases, random.split());
        cluster = new SimulatedCluster<>(
                random.nextLong(),
                application.commands(),
                application.results(),
                host -> application.newMachine(host, machine -> adapt(host, machine)),
                builder -> builder.snapshotEntries(snapshotEntries)
                        .heartbeatTicks(heartbeatTicks)
                        .catchUpEntries(catchUpEntries)
                        .segmentBytes(segmentBytes)
                        .maxEntryBytes(MOST_COMMAND_BYTES)
                        .maxPendingBytes(pendingBytes));
        cluster.agreement().diagnoseSnapshots();
        cluster.setBuilders(application::builder);
        if (diary != null) {
            cluster.setDiary(diary);
        }
        if (onDisk) {
            DiskMachines machines = new DiskMachines(cluster, random.split());
            cluster.setDiskMachines(machines);
            cluster.setAfterStart(machines::requireNoCheckpointOnHeap);
            application.setAtQuery(machines::onQuery);
        }
        stage = new Stage(cluster, count, random);
        operator = stage.operator();
        SplittableRandom troubles = random.split();
        var remote = remoteClient(application, releases);
        RemoteClient<ClusterClient> console = stage.openConsole();
        clients = new Clients<>(cluster, application, ledger, remote, workload, random.split(), actions, plan, manners);
        inspections = new Inspections<>(cluster, application, ledger, console, random.split());
        OtherClusters others = new OtherClusters(cluster, ClusterKind.APPLICATION, () -> {
            remote.discardIfUnanswered();
            console.discardIfUnanswered();
        });
        nemesis = new Nemesis(
                cluster,
                troubles,
                operator,
                options.faults(),
                plan,
                clients,
                inspections::write,
                new MemberFaults(cluster, operator, console),
                others,
                releases,
                !manners.leases());
        harmfulRequest = options.faults().contains(Fault.HANGING_MACHINE) && random.nextInt(3) == 0
                ? new HarmfulRequest<>(cluster, operator, application, inspections::write, random.split())
                : null;
    }

    private RemoteClient<RaftClient<Numbered<C>, Numbered<R>>> remoteClient(
            Application<C, R, S> application, Releases releases) {
        return new RemoteClient<>(
                cluster.bootClient(),
                world -> RaftClient.builder(application.commands(), application.results())
                        .addresses(cluster.addresses())
                        .requestTimeout(SimulatedCluster.REQUEST_TIMEOUT)
                        .maxEntryBytes(MOST_COMMAND_BYTES)
                        .commandVersion(releases::neededBy)
                        .open(world),
                (process, client) -> cluster.calls().run(process, "RaftClient.close/0", client::close));
    }

    private StateMachine<C, R> adapt(Host host, StateMachine<C, R> machine) {
        return cluster.adapt(host, machine);
    }

    private void violated(Invariant invariant, String text) {
        cluster.violated(invariant, text);
    }

    private void runFaults() {
        Stage.require(
                Invariant.RECOVERY, cluster.runUntil(() -> cluster.leader() >= 0, Simulation.CALM), "no first leader");
        clients.begin();
        inspections.begin();
        nemesis.begin();
        Stage.require(
                Invariant.EVERY_REQUEST_ENDS,
                cluster.runUntil(() -> clients.areDone() && !nemesis.isInTrial(), LONGEST),
                "the clients are not done");
        callsDuringFaults.addAll(cluster.calls().made());
        inspections.end();
        nemesis.calm();
    }

    @Override
    public SeedReport run() {
        runFaults();
        long untilNanos = cluster.time().plus(Simulation.CALM).toNanos();
        stage.recover(untilNanos);
        while (!canBeReadEverywhere()) {
            cluster.run(Stage.STEP);
            stage.recover(untilNanos);
        }
        stage.awaitCalls(untilNanos + Simulation.CALM.toNanos());
        if (harmfulRequest != null) {
            harmfulRequest.run();
            untilNanos = cluster.time().plus(Simulation.CALM).toNanos();
            stage.recover(untilNanos);
            stage.awaitCalls(untilNanos);
        }
        cluster.diskMachines().ifPresent(machines -> machines.settle(stage));
        stage.compareStates();
        new Aftermath(cluster, operator, new SplittableRandom(~seed)).run();
        while (!canBeReadEverywhere()) {
            Stage.require(
                    Invariant.RECOVERY, cluster.time().compareTo(LONGEST) < 0, "the last queries are not answered");
            cluster.run(Stage.STEP);
        }
        Model<?, Object, R> model = workload.model();
        if (model != null) {
            Stage.requireLinearizable(model, clients.history());
        }
        return stage.report(seed, nemesis.done(), List.of(clients.history()));
    }

    private boolean canBeReadEverywhere() {
        for (int host = 0; host < cluster.hosts(); host++) {
            // Who was removed, and has not heard of it, is no member.
            if (operator.isMember(host) && !clients.askLast(host)) {
                return false;
            }
        }
        return true;
    }

    @Override
    public BitSet struck() {
        return nemesis.struck();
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
