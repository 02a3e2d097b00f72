package dev.coracle.scenarios.run;

import dev.coracle.ClusterClient;
import dev.coracle.ClusterKind;
import dev.coracle.StoreRevisions;
import dev.coracle.node.NodeView;
import dev.coracle.scenarios.store.MapModel;
import dev.coracle.scenarios.store.SimulatedClientContext;
import dev.coracle.scenarios.store.StoreClientWorkload;
import dev.coracle.store.internal.member.StoreStateMachine;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreState;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.history.Counter;
import dev.coracle.testkit.internal.application.ApplicationVersionTracker;
import dev.coracle.testkit.internal.base.FaultAndOperationFilter;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.RemoteClient;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.cluster.SingleGroupCluster;
import dev.coracle.testkit.internal.cluster.StoreCluster;
import dev.coracle.testkit.internal.nemesis.AddressReuseFaults;
import dev.coracle.testkit.internal.nemesis.ExtraRequestSender;
import dev.coracle.testkit.internal.nemesis.FaultInjectionTarget;
import dev.coracle.testkit.internal.nemesis.MembershipFaults;
import dev.coracle.testkit.internal.nemesis.RandomFaultInjector;
import dev.coracle.testkit.internal.run.CommonSimulationSteps;
import dev.coracle.testkit.internal.run.MemberDisasterScenarios;
import dev.coracle.testkit.internal.run.SeededSimulationRun;
import dev.coracle.testkit.internal.run.SimulatedKubernetesRollout;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a cluster of the key-value store for one seed. The run has these phases:
 *
 * <ol>
 * <li>Application threads ({@link StoreClientWorkload}) call the store while faults are injected.
 * <li>The faults end. All lock keys left by dead processes or abandoned calls must then disappear.
 * <li>In some runs, the cluster is restored to an older state once or twice, while the threads keep calling it.
 * <li>A {@link LockFailoverScenario} disables the leader, or a {@link StalledDiskScenario} the disk of a follower. Locks must soon work again.
 * </ol>
 *
 * <p>If the seed is divisible by three, the run also tests members that have little memory ({@link SmallHeapScenario}).
 */
public final class KeyValueStoreSimulation implements SeededSimulationRun {
    /**
     * How much later than the old cluster a restored cluster must start, so that existing clients are sure to accept
     * the restored cluster. Clients accept it only if its term is higher than the old cluster's term. A cluster's first
     * term is its wall-clock start time in milliseconds, and each election raises the term. This margin covers the
     * terms that the old cluster has gained through elections.
     */
    private static final long CALENDAR_MARGIN_MILLIS = 1_000;

    private static final long SMALL_REVISIONS_LIMIT = 100_000_000_000_000L;

    private static final Duration FAULTY_TIME = Duration.ofSeconds(3);

    /**
     * Each run picks one of these values as the TTL of its leases. The shortest TTL is about as long as a leader
     * election, and the longest TTL outlasts most faults.
     */
    private static final List<Duration> TTLS =
            List.of(Duration.ofMillis(250), Duration.ofMillis(400), Duration.ofMillis(800));

    /**
     * The extra time that the leader may need to revoke an expired lease: one tick of its expiry timer, and one commit.
     */
    private static final Duration EXPIRY_SLACK = Duration.ofMillis(300);

    /** The faults that do not apply to a store, because its members run no application code. */
    private static final Set<Fault> APPLICATION_FAULTS =
            EnumSet.of(Fault.APPLICATION_THROWS, Fault.THROWING_COMMAND, Fault.MIXED_VERSIONS);

    private final long seed;
    private final FaultAndOperationFilter plan;
    private final SplittableRandom random;
    private final Duration ttl;
    private final Set<Fault> faults = EnumSet.noneOf(Fault.class);
    private final StoreCluster stores;
    private final SingleGroupCluster<?, ?> cluster;
    private final SimulationEnvironment processes;
    private final StoreClientWorkload users;
    private final StoreProcessRegistry storeProcesses;

    /**
     * The test that limits the members' heaps and checks that the store's data still fits, or null if this run omits
     * it.
     */
    private final @Nullable SmallHeapScenario smallHeaps;

    private final CommonSimulationSteps steps;
    private final SimulatedOperator operator;
    private final RandomFaultInjector nemesis;
    private final LockHolderFaults holderFaults;
    private Set<String> callsDuringFaults = Set.of();
    private int operations;

    /**
     * The latest wall-clock time at which a cluster was created or restored in this run. A cluster's first term is
     * derived from the wall clock. A cluster that is restored too soon after this time may therefore have a lower term
     * than the old one, and clients would refuse it.
     */
    private long beginningMillis;

    private boolean restored;

    public KeyValueStoreSimulation(long seed, Options options) {
        this.seed = seed;
        plan = options.plan();
        random = new SplittableRandom(seed);
        ttl = TTLS.get(random.nextInt(TTLS.size()));
        int count = options.hosts() > 0 ? options.hosts() : random.nextInt(4) == 0 ? 5 : 3;
        int snapshotEntries = 30 + random.nextInt(200);
        int heartbeatTicks = 2 + random.nextInt(2);
        int catchUpEntries = random.nextInt(50);
        // A quarter of the runs may take locks away from their holders: clocks jump, and clients delete each other's
        // lock keys.
        boolean breaksLeases = random.nextInt(4) == 0;
        boolean statesHeaps = seed % 3 == 0;
        processes = new SimulationEnvironment(random.nextLong());
        stores = new StoreCluster(
                processes,
                ttl,
                builder -> builder.snapshotEntries(snapshotEntries)
                        .heartbeatTicks(heartbeatTicks)
                        .catchUpEntries(catchUpEntries)
                        .segmentBytes(32_768));
        cluster = stores.cluster();
        Consumer<String> diary = options.diary();
        if (diary != null) {
            processes.setDiary(diary);
        }
        users = new StoreClientWorkload(
                new ClusterContext(),
                random.split(),
                new StoreClientWorkload.Rules(ttl, SimulationTimeouts.REQUEST_TIMEOUT, breaksLeases, statesHeaps));
        cluster.machineChecker()
                .setAfterApply(
                        (command, machine) -> onApplied((Request) command, ((StoreStateMachine) machine).state()));
        storeProcesses = new StoreProcessRegistry(stores, 2 + random.nextInt(2), users::add);
        smallHeaps = statesHeaps
                ? new SmallHeapScenario(stores, random.split(), (host, done) -> write(host, index -> done.run()))
                : null;
        steps = new CommonSimulationSteps(cluster, count, random);
        operator = steps.operator();

        faults.addAll(options.faults());
        faults.removeAll(APPLICATION_FAULTS);
        beginningMillis = processes.host(0).clock().timeMillis();
        RemoteClient<ClusterClient> console = steps.openConsole();
        AddressReuseFaults others = new AddressReuseFaults(cluster, ClusterKind.STORE, () -> {
            storeProcesses.killUnanswered();
            console.discardIfUnanswered();
        });
        nemesis = new RandomFaultInjector(
                cluster,
                random.split(),
                operator,
                faults,
                plan,
                List.of(new FaultInjectionTarget(cluster, new MemberClients(), this::write)),
                new MembershipFaults(cluster, operator, console),
                others,
                new ApplicationVersionTracker(processes::violated),
                breaksLeases);
        holderFaults = new LockHolderFaults(cluster, storeProcesses, faults, ttl, breaksLeases);
    }

    private void onApplied(Request command, StoreState state) {
        users.onApplied(command, state);
        if (smallHeaps != null) {
            smallHeaps.onApplied(command, state);
        }
    }

    @Override
    public SeedReport run() {
        runFaults();
        settle();
        int losses = random.nextInt(4) == 0 ? 1 + random.nextInt(2) : 0;
        for (int i = 0; i < losses; i++) {
            loseCluster();
            settle();
        }
        if (smallHeaps != null) {
            smallHeaps.fillAndEmpty(operator);
        } else if (losses == 0 && SimulatedKubernetesRollout.isPartOf(seed, faults)) {
            new SimulatedKubernetesRollout(cluster, steps, new SplittableRandom(seed)).run();
        }
        if (random.nextInt(3) == 0) {
            new StalledDiskScenario(stores, operator, smallHeaps != null, random.split()).run(faults);
        } else {
            new LockFailoverScenario(stores, operator, random.split()).run(faults);
        }
        CommonSimulationSteps.requireLinearizable(new MapModel(), users.mapHistory());
        users.counterHistories().forEach(history -> CommonSimulationSteps.requireLinearizable(new Counter(), history));
        Map<Fault, Integer> done = new EnumMap<>(holderFaults.done());
        nemesis.done().forEach((fault, times) -> done.merge(fault, times, Integer::sum));
        return steps.report(seed, done, users.histories());
    }

    private void runFaults() {
        CommonSimulationSteps.require(
                Invariant.RECOVERY,
                processes.runUntil(users::hasBegun, SimulationTimeouts.RECOVERY_LIMIT),
                "the store does not start");
        users.resume();
        nemesis.begin();
        Duration end = processes.time().plus(FAULTY_TIME);
        while (processes.time().compareTo(end) < 0 || nemesis.isInTrial()) {
            storeProcesses.replaceConnected(operator.members());
            processes.run(Duration.ofNanos(random.nextLong(ttl.toNanos())));
            SplittableRandom stepRandom = random.split();
            if (isPlanned() && !nemesis.isInTrial()) {
                holderFaults.inject(stepRandom);
            }
        }
        callsDuringFaults = cluster.calls().made();
        nemesis.endFaults();
    }

    private boolean isPlanned() {
        return plan.hasOperation(operations++);
    }

    /**
     * Checks that the store returns to a clean state after faults or after a restore. First stops the application
     * threads and kills one client process. The cluster must recover, and all pending calls must end. Keys with a TTL,
     * and lock keys left by dead processes or abandoned calls, must disappear.
     */
    private void settle() {
        users.finish();
        steps.recover(processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos());
        if (nemesis.done().containsKey(Fault.EMPTY_DISK)) {
            // The EMPTY_DISK fault can create a second cluster, by restarting an initial member with an empty disk and
            // a changed member list. Kill the clients that have never received a response, because they may have
            // connected to that second cluster.
            storeProcesses.killUnanswered();
        }
        storeProcesses.connected().stream().limit(1).forEach(storeProcesses::kill);
        requireDeadHoldersGone();
        awaitNone(Invariant.LOCKS_BECOME_FREE, "keys stay in the queues of locks", users::abandonedKeys);
        awaitNone(Invariant.CANCELLING_FREES, "keys stay that nobody holds", users::keysOfCancelled);
        awaitNone(Invariant.EVERY_REQUEST_ENDS, "calls do not end", cluster.calls()::pending);
        awaitNone(Invariant.LOCKS_BECOME_FREE, "the last calls have left keys behind", users::abandonedKeys);
        awaitNone(Invariant.CANCELLING_FREES, "the last calls have left keys behind", users::keysOfCancelled);
        awaitNone(Invariant.KEYS_EXPIRE, "keys outlive their time", users::expiringKeys);
        awaitNone(Invariant.WATCHES_COMPLETE, "watches do not catch up", users::laggingWatches);
        steps.recover(processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos());
        steps.compareStates();
    }

    /**
     * Checks that the lock keys of dead processes disappear within twice the lease TTL. Two TTLs are needed because a
     * lease runs out after one TTL, and a new leader waits another TTL before it expires leases. If the leader changed
     * during the wait, or the cluster was not healthy, the check waits again instead of failing.
     */
    private void requireDeadHoldersGone() {
        Duration limit = ttl.multipliedBy(2).plus(EXPIRY_SLACK);
        List<String> keys = users.keysOfDeadHolders();
        Duration end = processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT);
        while (users.keysOfDeadHolders().stream().anyMatch(keys::contains)) {
            int leader = cluster.leader();
            int elections = cluster.elections();
            boolean steady = operator.isHealthy();
            Duration until = processes.time().plus(limit);
            while (processes.time().compareTo(until) < 0
                    && users.keysOfDeadHolders().stream().anyMatch(keys::contains)) {
                processes.run(limit.dividedBy(16));
            }
            steady &= leader == cluster.leader() && elections == cluster.elections();
            List<String> left =
                    users.keysOfDeadHolders().stream().filter(keys::contains).toList();
            CommonSimulationSteps.require(
                    Invariant.LOCKS_BECOME_FREE,
                    left.isEmpty() || (!steady && processes.time().compareTo(end) < 0),
                    "after " + limit + " under one leader, dead holders still have " + left);
            steps.recover(end.toNanos());
        }
    }

    private void awaitNone(Invariant invariant, String otherwise, Supplier<List<String>> leftOver) {
        Duration end = processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT);
        while (!leftOver.get().isEmpty()) {
            CommonSimulationSteps.require(
                    invariant, processes.time().compareTo(end) < 0, otherwise + ": " + leftOver.get());
            steps.recover(end.plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos());
            killNonMembers();
            processes.run(CommonSimulationSteps.STEP);
        }
    }

    /**
     * Kills the processes that will never hear from the cluster again. These are members that were removed without
     * learning of it, and remote clients that were given no address of a current member. The clients are replaced.
     */
    private void killNonMembers() {
        for (int host = 0; host < processes.hosts(); host++) {
            if (cluster.member(host) != null && !operator.isMember(host)) {
                processes.kill(host);
            }
        }
        storeProcesses.replaceConnected(operator.members());
    }

    /**
     * Simulates the loss of the whole cluster, followed by a restore from older data that lacks the latest writes.
     * Client processes keep running during the restore, even those that hold locks granted by the lost cluster.
     */
    private void loseCluster() {
        // Use StoreRevisions.SMALL, which keeps revision numbers small, only for the run's first restore. In a later
        // restore, that option would be refused or could reissue old fencing tokens.
        boolean small = !restored && seed % 2 == 0;
        restored = true;
        StoreRevisions revisions = small ? StoreRevisions.SMALL : StoreRevisions.LARGE;
        int first = new MemberDisasterScenarios(cluster, operator, random.split())
                .replaceByOlderState(revisions, () -> {
                    users.resume();
                    storeProcesses.replaceConnected(operator.members());
                    processes.run(Duration.ofMillis(400));
                });
        long calendarMillis = processes.host(first).clock().timeMillis();
        users.onNewCluster(calendarMillis);
        CommonSimulationSteps.require(
                Invariant.RECOVERY,
                processes.runUntil(users::hasBegun, SimulationTimeouts.RECOVERY_LIMIT),
                "the new store does not start");
        CommonSimulationSteps.require(
                Invariant.STORE_CONTRACT,
                !small || stores.machine(first).state().revision() < SMALL_REVISIONS_LIMIT,
                "the revisions are not small after a restore that was told to keep them so");
        processes.run(ttl);
        if (calendarMillis < beginningMillis + CALENDAR_MARGIN_MILLIS) {
            // The restored cluster's first term comes from the wall clock, which has advanced so little that this term
            // may be lower than the old cluster's. Remote clients that know the old term would refuse the restored
            // cluster, so kill those clients. New clients are started below.
            storeProcesses.connected().forEach(storeProcesses::kill);
        }
        beginningMillis = Math.max(beginningMillis, calendarMillis);
        storeProcesses.replaceConnected(operator.members());
        processes.run(ttl.multipliedBy(2));
    }

    /**
     * Sends a write through the member on {@code host}, to test whether the cluster still commits. The store does not
     * reveal the write's log index. On success, {@code done} therefore receives the commit index that the leader had
     * before the write.
     */
    private void write(int host, LongConsumer done) {
        NodeView leader = operator.leader();
        long committed = leader == null ? 0 : leader.commit();
        storeProcesses.onMember(host, member -> users.writeNothing(member, () -> done.accept(committed)));
    }

    @Override
    public BitSet injectedNumbers() {
        return nemesis.injectedNumbers();
    }

    @Override
    public int operations() {
        return operations;
    }

    @Override
    public Set<String> callsDuringFaults() {
        return callsDuringFaults;
    }

    @Override
    public void close() {
        cluster.close();
    }

    private final class MemberClients implements ExtraRequestSender {
        @Override
        public void ask(int host, int times, SplittableRandom stepRandom) {
            storeProcesses.onMember(host, member -> users.writeMany(member, times));
        }

        @Override
        public void readAll(int host) {
            storeProcesses.onMember(host, users::readCounter);
        }
    }

    private final class ClusterContext implements SimulatedClientContext {
        @Override
        public long nowNanos() {
            return processes.time().toNanos();
        }

        @Override
        public boolean admitsOperation() {
            return isPlanned();
        }

        @Override
        public void note(String text) {
            processes.note(text);
        }

        @Override
        public void violated(Invariant invariant, String text) {
            processes.violated(invariant, text);
        }
    }
}
