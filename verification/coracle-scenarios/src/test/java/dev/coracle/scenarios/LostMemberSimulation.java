package dev.coracle.scenarios;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.MemberChanges;
import dev.coracle.RaftStatus;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.raft.ConfState;
import dev.coracle.scenarios.registers.RegisterStateMachine;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.SimulatedDeployment;
import dev.coracle.testkit.internal.cluster.SingleGroupCluster;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Runs members or hosts with {@code removeLostAfter} through random outages, and checks each removal against the injected faults. */
public final class LostMemberSimulation {
    private static final Duration WAIT = Duration.ofSeconds(2);
    private static final Duration MOST_OF_WAIT = Duration.ofMillis(1_400);
    private static final Duration STEP = Duration.ofMillis(100);
    private static final GroupType<String, String, RegisterStateMachine> TYPE =
            GroupType.of("registers", name -> new RegisterStateMachine(), Codec.utf8(), Codec.utf8());

    /** The guarantees that this simulation checks in addition to those of Raft. */
    public enum Promise {
        REACHABLE_STAYS,
        FULL_WAIT,
        PAUSE_SUSPENDS,
        MINIMUM_REMAINS,
        LIVE_MAJORITIES,
        REBUILD_FIRST,
        LOST_IS_REMOVED,
        STATUS_EXPLAINS,
        WRITES_SURVIVE,
        CLUSTER_HEALS
    }

    /** Signals that a {@link Promise} was broken. */
    public static final class BrokenPromise extends AssertionError {
        private static final long serialVersionUID = 1L;

        public final Promise promise;

        BrokenPromise(Promise promise, String details) {
            super(promise + ": " + details);
            this.promise = promise;
        }
    }

    private final SplittableRandom random;
    private final SimulationEnvironment processes;
    private final SimulatedDeployment<?, ?> cluster;
    private final List<RaftGroupTracker<String, String>> groups = new ArrayList<>();
    private final int minimum;
    private final int replicas;
    private final List<String> trace = new ArrayList<>();
    private final Map<String, Long> acknowledged = new HashMap<>();

    /** The machines that nobody can reach, with the earliest time at which their wait may have started. */
    private final Map<Integer, Duration> unreachable = new TreeMap<>();

    private final Set<Integer> drained = new HashSet<>();
    private final Set<Long> voters = new HashSet<>();
    private final Set<Long> removed = new HashSet<>();
    private @Nullable HostClient operator;
    private @Nullable BrokenPromise broken;
    private boolean movesPaused;
    private int elections;

    private LostMemberSimulation(long seed) {
        random = new SplittableRandom(seed);
        processes = new SimulationEnvironment(seed);
        processes.setDiary(trace::add);
        minimum = pick(List.of(3, 3, 3, 4));
        replicas = pick(List.of(0, 1, 2, 3, 3, 3, 3, 4));
        if (random.nextInt(3) == 0) {
            var members = new SingleGroupCluster<String, String>(
                    processes,
                    Codec.utf8(),
                    Codec.utf8(),
                    host -> new RegisterStateMachine(),
                    builder -> builder.segmentBytes(16_384).heartbeatTicks(3).removeLostAfter(WAIT, minimum));
            groups.add(members);
            cluster = members;
        } else {
            var hosts = new MultiGroupCluster(
                    processes,
                    (host, builder) ->
                            builder.segmentBytes(16_384).heartbeatTicks(3).removeLostAfter(WAIT, minimum));
            int shards = 1 + random.nextInt(2);
            MultiGroupCluster.groupNames("carts", shards)
                    .forEach(name -> groups.add(hosts.newGroup(name, Codec.utf8(), Codec.utf8())));
            hosts.declare("carts", shards, host -> replicas == 0 ? TYPE : TYPE.replicas(replicas));
            cluster = hosts;
        }
        cluster.setAtVoters(voters::addAll);
        cluster.setAtLostVote(remaining -> checkRemovals());
    }

    /** Runs one seed, and returns the number of automatic removals. */
    public static int run(long seed) {
        LostMemberSimulation simulation = new LostMemberSimulation(seed);
        try {
            simulation.run();
            return simulation.removed.size();
        } finally {
            simulation.cluster.close();
        }
    }

    private void run() {
        int size = Math.max(replicas, pick(List.of(3, 4, 5, 5)));
        processes.note("size " + size + ", minimum " + minimum + ", replicas " + replicas);
        IntStream.range(0, size).forEach(host -> processes.addHost());
        live().forEach(host -> cluster.startFirst(host, size));
        awaitHealth();
        if (cluster instanceof MultiGroupCluster) {
            // Let the leader raise the level that pausing moves needs.
            processes.run(STEP.multipliedBy(2));
            operator = FrameworkAccess.get()
                    .open(
                            HostClient.builder().addresses(processes.addresses()),
                            processes.bootClient().world());
        }
        if (size > Math.max(3, replicas) && random.nextInt(4) == 0) {
            drain(follower());
        }
        switch (random.nextInt(4)) {
            case 0 -> restartInTurn();
            case 1 -> cutOffFromLeader();
            case 2 -> loseMachines();
            default -> {}
        }
        loseMachines();
    }

    // ---- faults

    private void drain(int host) {
        processes.note("drain host " + host);
        drained.add(host);
        long id = cluster.id(host);
        if (operator == null) {
            cluster.member(host).change(MemberChanges.none().demote(id)).join();
        } else {
            operator.drain(id).join();
        }
        awaitHealth();
    }

    /** Restarts one machine twice, so that its outages add up to more than the wait, and then the leader. */
    private void restartInTurn() {
        int follower = follower();
        for (int host : List.of(follower, follower, cluster.leader())) {
            unreachable.put(host, processes.time());
            cluster.close(host);
            pass(MOST_OF_WAIT);
            heal();
        }
    }

    private void cutOffFromLeader() {
        int host = follower();
        processes.note("cut host " + host + " off from the leader");
        cut(host, List.of(cluster.leader()));
        pass(WAIT.multipliedBy(2));
        heal();
    }

    private void cut(int host, List<Integer> others) {
        int directions = 1 + random.nextInt(3);
        for (int other : others) {
            if ((directions & 1) != 0) {
                processes.cut(host, other);
            }
            if ((directions & 2) != 0) {
                processes.cut(other, host);
            }
        }
    }

    private void loseMachines() {
        int count = liveVoters() >= 5 && random.nextBoolean() ? 2 : 1;
        if (operator != null && random.nextInt(3) == 0) {
            startMove();
        }
        List<Integer> candidates = new ArrayList<>(live());
        candidates.removeAll(drained);
        int replacement = random.nextBoolean() ? processes.addHost() : -1;
        for (int i = 0; i < count; i++) {
            lose(candidates.remove(random.nextInt(candidates.size())));
        }
        if (replacement >= 0) {
            start(replacement);
        }
        pass(MOST_OF_WAIT);
        interruptWait();
        if (count == 2 && operator != null) {
            delayNewReplicas();
        }
        if (!mayRemove()) {
            pass(WAIT.plus(MOST_OF_WAIT));
            await(
                    Promise.STATUS_EXPLAINS,
                    () -> mayRemove() || warnings().toString().contains(" is blocked: "));
        }
        // A group may have regained its majority, because a restarted leader's replica is running again.
        if (mayRemove()) {
            await(
                    Promise.LOST_IS_REMOVED,
                    () -> cluster.leader() >= 0
                            && unreachable.keySet().stream()
                                    .noneMatch(host -> configuration(cluster).contains(cluster.id(host))));
            awaitWrites();
        }
        heal();
    }

    private void startMove() {
        RaftGroupTracker<?, ?> group = pick(groups);
        List<Integer> targets =
                live().stream().filter(host -> group.member(host) == null).toList();
        if (!targets.isEmpty()) {
            processes.note("move " + group.name());
            var unused =
                    operator.move(group.name(), hostId(pick(configuration(group).voters())), cluster.id(pick(targets)));
            processes.run(Duration.ofMillis(random.nextInt(40)));
        }
    }

    private void lose(int host) {
        int fault = random.nextInt(4);
        processes.note("lose host " + host + " by fault " + fault);
        unreachable.put(host, processes.time());
        switch (fault) {
            case 0 -> processes.crash(host);
            case 1 -> processes.kill(host);
            case 2 -> processes.pause(host, Duration.ofHours(1));
            default -> cut(host, live());
        }
    }

    private void interruptWait() {
        await(Promise.CLUSTER_HEALS, () -> live().contains(cluster.leader()));
        int leader = cluster.leader();
        int fault = random.nextInt(operator == null ? 5 : 6);
        processes.note("interrupt the wait by fault " + fault);
        switch (fault) {
            case 0 -> {
                processes.kill(leader);
                start(leader);
            }
            case 1 -> {
                processes.pause(leader, WAIT);
                pass(WAIT);
            }
            case 2 -> {
                processes.host(leader).jumpClock(WAIT.toNanos());
                restartWaits();
            }
            case 3 -> processes.host(leader).setCalendar(Duration.ofHours(1).toMillis());
            case 5 -> {
                await(Promise.CLUSTER_HEALS, () -> succeeds(operator.pauseMoves()));
                movesPaused = true;
                pass(WAIT);
                movesPaused = false;
                restartWaits();
                await(Promise.CLUSTER_HEALS, () -> succeeds(operator.resumeMoves()));
            }
            default -> {}
        }
    }

    private void delayNewReplicas() {
        RaftGroupTracker<?, ?> group = pick(groups);
        for (int host : live()) {
            if (!drained.contains(host) && cluster.runningId(host) != 0 && group.node(host) == null) {
                processes.host(host).stallGroup(group.name());
                processes.after(WAIT.multipliedBy(2), () -> processes.host(host).stallGroup(null));
            }
        }
    }

    /** Brings all machines back. A removed machine may instead be replaced by an empty one at its address. */
    private void heal() {
        processes.note("heal");
        for (int host : unreachable.keySet()) {
            if (removed.contains(cluster.id(host)) && random.nextInt(3) == 0) {
                processes.crash(host);
                processes.host(host).replaceDisk();
            }
        }
        unreachable.clear();
        processes.endFaults();
        awaitHealth();
    }

    private void start(int host) {
        cluster.startJoining(
                host, live().stream().filter(other -> other != host).toList(), 0);
    }

    // ---- checks

    private void checkRemovals() {
        for (long id : voters) {
            int host = cluster.hostOf(id);
            if (!cluster.unremovedVoters().contains(id) && !removed.contains(id) && !drained.contains(host)) {
                processes.note("node " + id + " loses its vote");
                Duration since = unreachable.get(host);
                check(Promise.REACHABLE_STAYS, since != null);
                check(Promise.PAUSE_SUSPENDS, !movesPaused);
                check(
                        Promise.FULL_WAIT,
                        since == null || processes.time().minus(since).compareTo(WAIT) >= 0);
                check(Promise.MINIMUM_REMAINS, liveVoters() >= minimum);
                check(Promise.LIVE_MAJORITIES, groups.stream().allMatch(this::hasLiveMajority));
                check(Promise.REBUILD_FIRST, groups.stream().noneMatch(this::awaitsRebuild));
                removed.add(id);
            }
        }
    }

    private boolean mayRemove() {
        return liveVoters() >= minimum && groups.stream().allMatch(this::hasLiveMajority);
    }

    private boolean hasLiveMajority(RaftGroupTracker<?, ?> group) {
        ConfState members = configuration(group);
        return countLive(members.voters()) > members.voters().size() / 2
                && (!members.isJoint()
                        || countLive(members.votersOutgoing())
                                > members.votersOutgoing().size() / 2);
    }

    private boolean awaitsRebuild(RaftGroupTracker<?, ?> group) {
        List<Long> own = group.unremovedVoters();
        return own.stream().anyMatch(id -> removed.contains(hostId(id)))
                && countLive(own) < countLive(cluster.unremovedVoters());
    }

    private void awaitHealth() {
        await(Promise.CLUSTER_HEALS, () -> live().stream().allMatch(this::isHealthy) && cluster.leader() >= 0);
        awaitWrites();
    }

    private boolean isHealthy(int host) {
        return status(host)
                .filter(status -> status.isReady() && status.warnings().isEmpty() && !removed.contains(status.id()))
                .isPresent();
    }

    private void awaitWrites() {
        Map<String, Long> before = Map.copyOf(acknowledged);
        await(
                Promise.CLUSTER_HEALS,
                () -> groups.stream()
                        .map(RaftGroupTracker::name)
                        .allMatch(name -> acknowledged.getOrDefault(name, 0L) > before.getOrDefault(name, 0L)));
    }

    /** Increments a counter through any replica, including those that are cut off or removed. */
    private void write(RaftGroupTracker<String, String> group) {
        int host = random.nextInt(processes.hosts());
        processes.within(host, () -> {
            long before = acknowledged.getOrDefault(group.name(), 0L);
            if (group.member(host) != null) {
                var unused = group.member(host)
                        .propose("add items 1")
                        .thenApply(Long::parseLong)
                        .thenAccept(count -> {
                            check(Promise.WRITES_SURVIVE, count > before);
                            acknowledged.merge(group.name(), count, Math::max);
                        });
            }
        });
    }

    private void check(Promise promise, boolean holds) {
        if (!holds && broken == null) {
            broken = new BrokenPromise(promise, "at " + processes.time() + cluster + "\n" + String.join("\n", trace));
        }
    }

    // ---- time

    private void await(Promise promise, BooleanSupplier condition) {
        Duration end = processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT);
        while (!condition.getAsBoolean()) {
            if (processes.time().compareTo(end) > 0) {
                processes.note("warnings: " + warnings());
                check(promise, false);
            }
            pass(STEP);
        }
    }

    /** Lets time pass under load, and restarts each process that has stopped on a reachable machine. */
    private void pass(Duration time) {
        for (long step = time.dividedBy(STEP); step > 0; step--) {
            live().stream().filter(host -> !processes.isUp(host)).forEach(this::start);
            groups.forEach(this::write);
            if (processes.runUntil(() -> cluster.elections() != elections, STEP)) {
                elections = cluster.elections();
                restartWaits();
            }
            if (broken != null) {
                throw broken;
            }
        }
    }

    private void restartWaits() {
        // Allow one step, because the leader notices an interruption only at its next poll.
        unreachable.replaceAll((host, since) -> processes.time().minus(STEP));
    }

    private boolean succeeds(CompletableFuture<?> request) {
        await(Promise.CLUSTER_HEALS, request::isDone);
        return !request.isCompletedExceptionally();
    }

    // ---- the cluster's state

    private Optional<RaftStatus> status(int host) {
        return Optional.ofNullable(cluster.status(host))
                .filter(status -> processes.runUntilDone(status, STEP) && !status.isCompletedExceptionally())
                .map(CompletableFuture::join);
    }

    private List<String> warnings() {
        return live().stream()
                .flatMap(host -> status(host).stream())
                .flatMap(status -> status.warnings().stream())
                .toList();
    }

    /** Returns the newest configuration that a reachable replica has applied. */
    private ConfState configuration(RaftGroupTracker<?, ?> group) {
        return live().stream()
                .map(group::node)
                .filter(Objects::nonNull)
                .map(RaftNode::view)
                .max(Comparator.comparingLong(NodeView::applied))
                .map(NodeView::configuration)
                .orElse(ConfState.EMPTY);
    }

    private List<Integer> live() {
        return IntStream.range(0, processes.hosts())
                .filter(host -> !unreachable.containsKey(host))
                .boxed()
                .toList();
    }

    /** Counts the reachable machines that vote or want to. */
    private long liveVoters() {
        return live().stream().filter(host -> !drained.contains(host)).count();
    }

    private long countLive(List<Long> members) {
        return members.stream()
                .filter(id -> live().contains(cluster.hostOf(hostId(id))))
                .count();
    }

    private int follower() {
        return pick(live().stream()
                .filter(host -> host != cluster.leader() && !drained.contains(host))
                .toList());
    }

    private static long hostId(long memberId) {
        return memberId & 0xffff_ffffL;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
