package dev.coracle.testkit;

import dev.coracle.ClusterClient;
import dev.coracle.ClusterKind;
import dev.coracle.node.NodeView;
import dev.coracle.store.internal.member.StoreMachine;
import dev.coracle.store.internal.model.Request;
import dev.coracle.testkit.history.Counter;
import dev.coracle.testkit.store.MapModel;
import dev.coracle.testkit.store.Referee;
import dev.coracle.testkit.store.Users;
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

/**
 * The world of a seed in which {@link Users} use a store. After the faults, everything that they have left behind must
 * disappear. Some clusters are then replaced by an older state, once or twice, while the users go on.
 */
final class StoreRun implements SeedRun {
    /** Covers the elections since a cluster began, each of which counts as a millisecond. */
    private static final long CALENDAR_MARGIN_MILLIS = 1_000;

    private static final Duration FAULTY_TIME = Duration.ofSeconds(3);

    /** From about as long as an election takes to longer than most faults last. */
    private static final List<Duration> TTLS =
            List.of(Duration.ofMillis(250), Duration.ofMillis(400), Duration.ofMillis(800));

    /** What the leader may need beyond the TTLs to end a lease: its timer's tick, and a commit. */
    private static final Duration EXPIRY_SLACK = Duration.ofMillis(300);

    /** A store's members run no code of an application. */
    private static final Set<Fault> OF_APPLICATIONS =
            EnumSet.of(Fault.APPLICATION_THROWS, Fault.THROWING_COMMAND, Fault.MIXED_VERSIONS);

    private final long seed;
    private final Plan plan;
    private final SplittableRandom random;
    private final Duration ttl;
    private final SimulatedCluster<?, ?> cluster;
    private final Users users;
    private final StoreProcesses processes;
    private final Stage stage;
    private final Operator operator;
    private final Nemesis nemesis;
    private final HolderFaults holderFaults;
    private Set<String> callsDuringFaults = Set.of();
    private int operations;

    /** The latest time at which a cluster was founded or restored, by the calendar of its first host. */
    private long beginningMillis;

    StoreRun(long seed, Options options) {
        this.seed = seed;
        plan = options.plan();
        random = new SplittableRandom(seed);
        ttl = TTLS.get(random.nextInt(TTLS.size()));
        int count = options.hosts() > 0 ? options.hosts() : random.nextInt(4) == 0 ? 5 : 3;
        int snapshotEntries = 30 + random.nextInt(200);
        int heartbeatTicks = 2 + random.nextInt(2);
        int catchUpEntries = random.nextInt(50);
        // In these worlds clocks jump, and users delete the keys of each other's holds.
        boolean unruly = random.nextInt(4) == 0;
        SimulatedStore world = new SimulatedStore(
                random.nextLong(),
                ttl,
                builder -> builder.snapshotEntries(snapshotEntries)
                        .heartbeatTicks(heartbeatTicks)
                        .catchUpEntries(catchUpEntries)
                        .segmentBytes(32_768));
        cluster = world.cluster();
        Consumer<String> diary = options.diary();
        if (diary != null) {
            cluster.setDiary(diary);
        }
        users = new Users(
                new ClusterReferee(), random.split(), new Users.Rules(ttl, SimulatedCluster.REQUEST_TIMEOUT, unruly));
        cluster.agreement()
                .setAfterApply(
                        (command, machine) -> users.onApplied((Request) command, ((StoreMachine) machine).state()));
        processes = new StoreProcesses(world, 2 + random.nextInt(2), users::add);
        stage = new Stage(cluster, count, random);
        operator = stage.operator();

        Set<Fault> faults = EnumSet.noneOf(Fault.class);
        faults.addAll(options.faults());
        faults.removeAll(OF_APPLICATIONS);
        beginningMillis = cluster.host(0).clock().timeMillis();
        RemoteClient<ClusterClient> console = stage.openConsole();
        OtherClusters others = new OtherClusters(cluster, ClusterKind.STORE, () -> {
            processes.killUnanswered();
            console.discardIfUnanswered();
        });
        nemesis = new Nemesis(
                cluster,
                random.split(),
                operator,
                faults,
                plan,
                new MemberCrowd(),
                this::write,
                new MemberFaults(cluster, operator, console),
                others,
                new Releases(cluster::violated),
                unruly);
        holderFaults = new HolderFaults(cluster, processes, faults, ttl, unruly);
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
        Stage.requireLinearizable(new MapModel(), users.mapHistory());
        users.counterHistories().forEach(history -> Stage.requireLinearizable(new Counter(), history));
        Map<Fault, Integer> done = new EnumMap<>(holderFaults.done());
        nemesis.done().forEach((fault, times) -> done.merge(fault, times, Integer::sum));
        return stage.report(seed, done, users.histories());
    }

    private void runFaults() {
        Stage.require(
                Invariant.RECOVERY, cluster.runUntil(users::hasBegun, Simulation.CALM), "the store does not start");
        users.resume();
        nemesis.begin();
        Duration end = cluster.time().plus(FAULTY_TIME);
        while (cluster.time().compareTo(end) < 0 || nemesis.isInTrial()) {
            processes.replaceConnected(operator.members());
            cluster.run(Duration.ofNanos(random.nextLong(ttl.toNanos())));
            SplittableRandom chance = random.split();
            if (isPlanned() && !nemesis.isInTrial()) {
                holderFaults.strike(chance);
            }
        }
        callsDuringFaults = cluster.calls().made();
        nemesis.calm();
    }

    private boolean isPlanned() {
        return plan.hasOperation(operations++);
    }

    /** Stops the users and kills one more holder. The cluster must recover, and nothing may be left over. */
    private void settle() {
        users.finish();
        stage.recover(cluster.time().plus(Simulation.CALM).toNanos());
        if (nemesis.done().containsKey(Fault.EMPTY_DISK)) {
            // An emptied first member whose list has changed belongs to another cluster, to which these may be bound.
            processes.killUnanswered();
        }
        processes.connected().stream().limit(1).forEach(processes::kill);
        requireDeadHoldersGone();
        awaitNone(Invariant.LOCKS_BECOME_FREE, "keys stay in the queues of locks", users::abandonedKeys);
        awaitNone(Invariant.EVERY_REQUEST_ENDS, "calls do not end", cluster.calls()::pending);
        awaitNone(Invariant.LOCKS_BECOME_FREE, "the last calls have left keys behind", users::abandonedKeys);
        awaitNone(Invariant.KEYS_EXPIRE, "keys outlive their time", users::expiringKeys);
        awaitNone(Invariant.WATCHES_COMPLETE, "watches do not catch up", users::laggingWatches);
        stage.recover(cluster.time().plus(Simulation.CALM).toNanos());
        stage.compareStates();
    }

    /** A lease lasts a TTL, and a new leader waits as long. The time counts anew if the leader or a member changes. */
    private void requireDeadHoldersGone() {
        Duration limit = ttl.multipliedBy(2).plus(EXPIRY_SLACK);
        List<String> keys = users.keysOfDeadHolders();
        Duration end = cluster.time().plus(Simulation.CALM);
        while (users.keysOfDeadHolders().stream().anyMatch(keys::contains)) {
            int leader = cluster.leader();
            int elections = cluster.elections();
            boolean steady = operator.isWhole();
            Duration until = cluster.time().plus(limit);
            while (cluster.time().compareTo(until) < 0
                    && users.keysOfDeadHolders().stream().anyMatch(keys::contains)) {
                cluster.run(limit.dividedBy(16));
            }
            steady &= leader == cluster.leader() && elections == cluster.elections();
            List<String> left =
                    users.keysOfDeadHolders().stream().filter(keys::contains).toList();
            Stage.require(
                    Invariant.LOCKS_BECOME_FREE,
                    left.isEmpty() || (!steady && cluster.time().compareTo(end) < 0),
                    "after " + limit + " under one leader, dead holders still have " + left);
            stage.recover(end.toNanos());
        }
    }

    private void awaitNone(Invariant invariant, String otherwise, Supplier<List<String>> leftOver) {
        Duration end = cluster.time().plus(Simulation.CALM);
        while (!leftOver.get().isEmpty()) {
            Stage.require(invariant, cluster.time().compareTo(end) < 0, otherwise + ": " + leftOver.get());
            stage.recover(end.plus(Simulation.CALM).toNanos());
            endOutsiders();
            cluster.run(Stage.STEP);
        }
    }

    /** Ends the processes that will never hear of the cluster again, such as a member that was removed without its knowledge. */
    private void endOutsiders() {
        for (int host = 0; host < cluster.hosts(); host++) {
            if (cluster.member(host) != null && !operator.isMember(host)) {
                cluster.kill(host);
            }
        }
        processes.replaceConnected(operator.members());
    }

    /** Loses the cluster with its last writes. The old holders go on for a while beside those of the new cluster. */
    private void loseCluster() {
        int first = new Aftermath(cluster, operator, random.split()).goBack(() -> {
            users.resume();
            processes.replaceConnected(operator.members());
            cluster.run(Duration.ofMillis(400));
        });
        long calendarMillis = cluster.host(first).clock().timeMillis();
        users.onNewCluster(calendarMillis);
        Stage.require(
                Invariant.RECOVERY, cluster.runUntil(users::hasBegun, Simulation.CALM), "the new store does not start");
        cluster.run(ttl);
        if (calendarMillis < beginningMillis + CALENDAR_MARGIN_MILLIS) {
            // To its clients, the new cluster looks older than theirs.
            processes.connected().forEach(processes::kill);
        }
        beginningMillis = Math.max(beginningMillis, calendarMillis);
        processes.replaceConnected(operator.members());
        cluster.run(ttl.multipliedBy(2));
    }

    /** A write for the trials of {@link Availability}. It reports an index that was committed before, since it learns none. */
    private void write(int host, LongConsumer done) {
        NodeView leader = operator.leader();
        long committed = leader == null ? 0 : leader.commit();
        processes.onMember(host, member -> users.writeNothing(member, () -> done.accept(committed)));
    }

    @Override
    public BitSet struck() {
        return nemesis.struck();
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

    private final class MemberCrowd implements Nemesis.Crowd {
        @Override
        public void ask(int host, int times, SplittableRandom chance) {
            processes.onMember(host, member -> users.writeMany(member, times));
        }

        @Override
        public void readAll(int host) {
            processes.onMember(host, users::readCounter);
        }
    }

    private final class ClusterReferee implements Referee {
        @Override
        public long nowNanos() {
            return cluster.time().toNanos();
        }

        @Override
        public boolean admitsOperation() {
            return isPlanned();
        }

        @Override
        public void note(String text) {
            cluster.note(text);
        }

        @Override
        public void violated(Invariant invariant, String text) {
            cluster.violated(invariant, text);
        }
    }
}
