package dev.coracle.scenarios.run;

import dev.coracle.ClusterClient;
import dev.coracle.ClusterKind;
import dev.coracle.Raft;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.node.RaftNode;
import dev.coracle.scenarios.effects.EffectCommand;
import dev.coracle.scenarios.effects.EffectCountingStateMachine;
import dev.coracle.scenarios.effects.RaftGroupLayout;
import dev.coracle.scenarios.effects.SimulatedEventConsumer;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.internal.application.ApplicationVersionTracker;
import dev.coracle.testkit.internal.base.FaultAndOperationFilter;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.RemoteClient;
import dev.coracle.testkit.internal.cluster.SimulatedDeployment;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.nemesis.AddressReuseFaults;
import dev.coracle.testkit.internal.nemesis.ExtraRequestSender;
import dev.coracle.testkit.internal.nemesis.FaultInjectionTarget;
import dev.coracle.testkit.internal.nemesis.MembershipFaults;
import dev.coracle.testkit.internal.nemesis.RandomFaultInjector;
import dev.coracle.testkit.internal.run.CommonSimulationSteps;
import dev.coracle.testkit.internal.run.ReplicaPlacementScenario;
import dev.coracle.testkit.internal.run.SeededSimulationRun;
import dev.coracle.testkit.internal.run.WorkloadSimulation;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates events, timers, messages and idempotency keys for one seed. The run uses standalone members or hosts, with
 * in-memory or on-disk state machines.
 *
 * <p>Even seeds run single members, odd seeds run hosts, and a quarter of the seeds keep the state on disk. The
 * members' wall clocks differ by seconds. A third of the seeds have capacity for only twenty effects, and end with a
 * cycle of full groups. Half of those run a {@link ShrinkingKeyWorkload} during the faults. Half of the seeds continue
 * after a restore of an older state.
 */
public final class EffectSimulation implements SeededSimulationRun {
    private static final Duration FAULTY_TIME = Duration.ofSeconds(3);
    private static final long MEAN_PAUSE_NANOS = 25_000_000;
    private static final long MAX_SKEW_MILLIS = 2_000;

    /** A small limit on the total size of pending effects. About twenty of them fit. */
    private static final long TIGHT_BYTES = 3_000;

    private static final int FLOOD_MESSAGES = 40;
    private static final int RELAY_HOPS = 60;

    /**
     * The faults that this run cannot inject, because they work only with the simulated application that a
     * {@link WorkloadSimulation} uses.
     */
    private static final Set<Fault> APPLICATION_FAULTS =
            EnumSet.of(Fault.APPLICATION_THROWS, Fault.THROWING_COMMAND, Fault.MIXED_VERSIONS);

    private final long seed;
    private final FaultAndOperationFilter plan;
    private final SplittableRandom random;
    private final SimulationEnvironment processes;
    private final RaftGroupLayout layout;
    private final SimulatedEventConsumer receiver;
    private final OutboxClusterFixture shape;
    private final EffectWorkload load;
    private @Nullable ShrinkingKeyWorkload lateRetries;
    private final CommonSimulationSteps steps;
    private final SimulatedOperator operator;
    private final RandomFaultInjector nemesis;
    private final AddressReuseFaults otherClusters;
    private final boolean isTight;
    private final boolean skewsCalendars;
    private Set<String> callsDuringFaults = Set.of();
    private int operations;

    /** The scenario that moves replicas, or null if every group runs on all hosts. */
    private final ReplicaPlacementScenario.@Nullable Run moves;

    public EffectSimulation(long seed, Options options) {
        this(seed, options, false);
    }

    /**
     * Creates the run for a seed.
     *
     * @param places whether each group runs on a configured number of hosts instead of on all hosts. If true, the seed
     *     must be odd, because even seeds use standalone members
     */
    public EffectSimulation(long seed, Options options, boolean places) {
        this.seed = seed;
        plan = options.plan();
        random = new SplittableRandom(seed);
        processes = new SimulationEnvironment(random.nextLong());
        if (options.diary() != null) {
            processes.setDiary(options.diary());
        }
        layout = new RaftGroupLayout(seed % 2 == 0 ? 0 : 2 + random.nextInt(2));
        receiver = new SimulatedEventConsumer(processes, random.split());
        isTight = random.nextInt(3) == 0;
        EffectCountingStateMachine.Rules rules =
                new EffectCountingStateMachine.Rules(layout, !isTight && random.nextInt(4) > 0, processes::violated);
        boolean hasDefaultRetention = seed / 2 % 2 == 0 && (isTight || rules.keepsKeys());
        OutboxClusterFixture.Choices choices = new OutboxClusterFixture.Choices(
                rules,
                receiver,
                random.nextInt(4) == 0,
                10 + random.nextInt(80),
                random.nextInt(15),
                random.nextInt(4) == 0 ? 1 : 0,
                isTight ? TIGHT_BYTES : 0,
                hasDefaultRetention ? null : rules.keepsKeys() ? Duration.ofDays(1) : Duration.ofMillis(300));
        ReplicaPlacementScenario trial = places ? new ReplicaPlacementScenario(random.split()) : null;
        shape = layout.shards() == 0
                ? new SingleGroupOutboxFixture(processes, choices, random.split())
                : new MultiGroupOutboxFixture(processes, choices, trial, random.split());
        load = new EffectWorkload(shape, rules);
        lateRetries = isTight && hasDefaultRetention ? new ShrinkingKeyWorkload(shape) : null;
        SimulatedDeployment<?, ?> cluster = shape.cluster();
        steps = new CommonSimulationSteps(
                cluster,
                options.hosts() > 0 ? options.hosts() : trial != null ? trial.hosts() : random.nextInt(8) == 0 ? 5 : 3,
                random);
        operator = steps.operator();
        Set<Fault> faults = EnumSet.noneOf(Fault.class);
        faults.addAll(options.faults());
        faults.removeAll(APPLICATION_FAULTS);
        skewsCalendars = faults.contains(Fault.CLOCK) && random.nextBoolean() && lateRetries == null;
        RemoteClient<ClusterClient> console = steps.openConsole();
        otherClusters = new AddressReuseFaults(cluster, ClusterKind.APPLICATION, () -> {
            shape.discardClients();
            console.discardIfUnanswered();
        });
        nemesis = new RandomFaultInjector(
                cluster,
                random.split(),
                operator,
                faults,
                plan,
                IntStream.range(0, layout.groups()).mapToObj(this::target).toList(),
                new MembershipFaults(cluster, operator, console),
                otherClusters,
                new ApplicationVersionTracker(processes::violated),
                true);
        moves = trial == null ? null : trial.on((MultiGroupCluster) cluster, operator, steps, nemesis::isInTrial);
    }

    private FaultInjectionTarget target(int group) {
        ExtraRequestSender crowd = new ExtraRequestSender() {
            @Override
            public void ask(int host, int times, SplittableRandom draws) {
                for (int i = 0; i < times; i++) {
                    var unused = load.propose(
                            host, group, new EffectCommand(EffectCommand.Kind.WORK, 0, 0, 1, draws.nextInt()));
                }
            }

            @Override
            public void readAll(int host) {}
        };
        return new FaultInjectionTarget(shape.groups().get(group), crowd, (host, served) -> write(host, group, served));
    }

    /**
     * Sends a write to check that a group is available. A "group is full" refusal also counts as success. It only means
     * that the group cannot deliver its events or messages, because its publisher or other groups are unavailable.
     */
    private void write(int host, int group, LongConsumer served) {
        RaftGroupTracker<EffectCommand, Long> target = shape.groups().get(group);
        RaftNode leader = target.leader() < 0 ? null : target.node(target.leader());
        long committed = leader == null ? 0 : leader.view().commit();
        if (target.member(host) != null) {
            target.calls()
                    .onEnd(
                            load.propose(host, group, EffectCommand.NOTHING),
                            result -> served.accept(committed),
                            failure -> {
                                if (isFull(failure)) {
                                    served.accept(committed);
                                }
                            });
        }
    }

    private static boolean isFull(Throwable failure) {
        return String.valueOf(failure.getMessage()).contains("the group is full");
    }

    @Override
    public SeedReport run() {
        CommonSimulationSteps.require(
                Invariant.RECOVERY,
                processes.runUntil(
                        () -> shape.groups().stream().allMatch(group -> group.leader() >= 0),
                        SimulationTimeouts.RECOVERY_LIMIT),
                "a group has no first leader");
        receiver.setFaulty(true);
        nemesis.begin();
        if (moves != null) {
            moves.begin();
        }
        runLoad(FAULTY_TIME);
        callsDuringFaults = shape.cluster().calls().made();
        nemesis.endFaults();
        receiver.setFaulty(false);
        if (moves != null) {
            moves.end();
            moves.awaitRest();
        }
        settle();
        if (lateRetries != null) {
            lateRetries.checkRetention();
            lateRetries = null;
        }
        if (skewsCalendars) {
            new ClockSkewScenario(shape, load, receiver)
                    .run(random.split(), () -> runLoad(Duration.ofMillis(200), false));
            settle();
        }
        if (isTight) {
            fillAndEmpty();
        }
        if (random.nextBoolean()) {
            restore();
        }
        return steps.report(seed, nemesis.done(), load.operations(), load.done());
    }

    private void runLoad(Duration time) {
        runLoad(time, skewsCalendars);
    }

    private void runLoad(Duration time, boolean skews) {
        Duration end = processes.time().plus(time);
        while (processes.time().compareTo(end) < 0 || nemesis.isInTrial()) {
            processes.run(Duration.ofNanos(random.nextLong(2 * MEAN_PAUSE_NANOS)));
            SplittableRandom draws = random.split();
            if (plan.hasOperation(operations++)) {
                load.act(draws);
                if (lateRetries != null) {
                    lateRetries.act(draws);
                }
                if (skews && draws.nextInt(30) == 0) {
                    processes
                            .host(draws.nextInt(processes.hosts()))
                            .setCalendar(draws.nextLong(-MAX_SKEW_MILLIS, MAX_SKEW_MILLIS));
                }
            }
        }
    }

    /** Waits until all pending effects have been carried out, and then compares the members' states. */
    private void settle() {
        long untilNanos =
                processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos();
        steps.recover(untilNanos);
        shape.discardClients();
        steps.awaitCalls(untilNanos + WorkloadSimulation.MAX_RUN_TIME.toNanos());

        Duration end = processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT).plusMinutes(1);
        for (List<String> pending = pending(); !pending.isEmpty(); pending = pending()) {
            CommonSimulationSteps.require(
                    Invariant.EFFECTS_COMPLETE,
                    processes.time().compareTo(end) < 0,
                    pending + " in " + shape.cluster());
            processes.run(CommonSimulationSteps.STEP);
            steps.recover(end.plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos());
        }
        steps.compareStates();
    }

    private List<String> pending() {
        List<EffectCountingStateMachine> tallies = new ArrayList<>();
        List<String> pending = new ArrayList<>();
        for (RaftGroupTracker<EffectCommand, Long> group : shape.groups()) {
            Raft<EffectCommand, Long, ?> leader = group.leader() < 0 ? null : group.member(group.leader());
            var machine = leader == null ? null : group.machine(group.leader());
            if (leader == null || machine == null) {
                return List.of("a leader of " + group.name());
            }
            tallies.add((EffectCountingStateMachine) machine.machine());
            EffectsStatus status = leader.effectsStatus();
            CommonSimulationSteps.require(
                    Invariant.MESSAGES_APPLY_ONCE,
                    status.backlogs().stream()
                            .noneMatch(backlog -> backlog.problem().contains("--accept-gap")),
                    "two groups disagree about their messages: " + status);
            if (!status.backlogs().isEmpty()
                    || status.timers() > 0
                    || (!status.active() && tallies.size() <= layout.active())) {
                pending.add(group.name() + ": " + status);
            }
        }
        for (int group = 0; group < tallies.size(); group++) {
            pending.addAll(tallies.get(group).pending(tallies));
            if (!receiver.hasGot(layout.nameOf(group), tallies.get(group).lastEvent())) {
                pending.add("the last event of group " + group);
            }
        }
        return pending;
    }

    /**
     * Checks backpressure in two ways. First, a group whose event publisher is down must refuse new commands before its
     * backlog exceeds the limit. Second, groups with full queues that send messages to each other in a cycle must not
     * deadlock.
     */
    private void fillAndEmpty() {
        receiver.setDown(true);
        int accepted = 0;
        for (int tries = 0; ; tries++) {
            CommonSimulationSteps.require(
                    Invariant.EFFECTS_BOUNDED,
                    accepted < TIGHT_BYTES / 50 && tries < 500,
                    "a group has taken " + accepted + " events, and is not full");
            CompletableFuture<Long> call = load.propose(
                    Math.max(0, shape.groups().get(0).leader()),
                    0,
                    new EffectCommand(EffectCommand.Kind.EVENT, 0, 0, 0, 0));
            if (!processes.runUntilDone(call, SimulationTimeouts.REQUEST_TIMEOUT.multipliedBy(2))
                    || call.isCompletedExceptionally()) {
                if (call.handle((result, failure) -> failure != null && isFull(failure))
                        .getNow(false)) {
                    break;
                }
                steps.recover(
                        processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos());
            } else {
                accepted++;
            }
        }
        receiver.setDown(false);
        settle();
        flood(FLOOD_MESSAGES, 3);
        settle();
    }

    /** Makes each shard send the given number of messages, each of which is forwarded {@code hops} times. */
    private void flood(int messages, int hops) {
        for (int group = 0; group < layout.shards(); group++) {
            var unused = load.propose(
                    Math.max(0, shape.groups().get(group).leader()),
                    group,
                    new EffectCommand(EffectCommand.Kind.FLOOD, 0, messages, hops, 0));
        }
    }

    /**
     * Runs the client load while messages are forwarded from group to group. This tests backups, which can be
     * inconsistent only if messages are in flight.
     */
    private void runLoadWithRelays() {
        flood(1, RELAY_HOPS);
        runLoad(Duration.ofMillis(250));
    }

    private void restore() {
        otherClusters.awaitEnd();
        boolean released = shape.restoreOlderState(operator, this::runLoadWithRelays, random.split());
        shape.discardClients();
        load.forgetKeys();
        receiver.onRestore();
        receiver.setHeld(!released);
        steps.recover(processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos());
        runLoad(Duration.ofMillis(400));
        receiver.setHeld(false);
        for (int group = 0; group < layout.active() && !released; group++) {
            int number = group;
            CompletableFuture<?> release = shape.cluster()
                    .calls()
                    .make(
                            shape.clientProcess(),
                            "EffectsControl",
                            SimulationTimeouts.REQUEST_TIMEOUT,
                            () -> shape.control(number).releasePublishers());
            CommonSimulationSteps.require(
                    Invariant.EFFECTS_COMPLETE,
                    processes.runUntilDone(release, SimulationTimeouts.RECOVERY_LIMIT)
                            && !release.isCompletedExceptionally(),
                    "the publishers cannot be released: " + release);
        }
        settle();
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
        shape.cluster().close();
    }
}
