package dev.coracle.testkit.internal.cluster;

import dev.coracle.Codec;
import dev.coracle.DiskStateMachine;
import dev.coracle.InPlaceStateMachine;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.node.Failure;
import dev.coracle.node.NodeStatus;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Check;
import dev.coracle.raft.Message;
import dev.coracle.raft.RoleName;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.application.DiskStateMachineFactory;
import dev.coracle.testkit.internal.application.SimulatedInPlaceStateMachine;
import dev.coracle.testkit.internal.application.TempDirectoryStateMachines;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.base.ViolationSink;
import dev.coracle.testkit.internal.check.CallDeadlineChecker;
import dev.coracle.testkit.internal.check.LogAfterPowerLoss;
import dev.coracle.testkit.internal.check.PoisonCommandSkipper;
import dev.coracle.testkit.internal.check.RaftSafetyChecker;
import dev.coracle.testkit.internal.check.StateMachineChecker;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulatedNetwork;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one Raft group in the simulation: a cluster of standalone members, the root group of a cluster of hosts, or a
 * hosted group. This class owns the group's invariant checkers, and updates them each time a member's process has run a
 * task. Members are addressed by their host numbers.
 */
public abstract class RaftGroupTracker<C, R extends @Nullable Object> {
    private static final long WATCH_NANOS = 700_000_000;
    private static final long MAX_PENDING_BYTES = 64 << 20;
    private static final int MAX_OUTSTANDING_WRITES = 4_096;

    /**
     * Matches the stop reason of a member that could not write its log or its cluster file because the disk was full.
     */
    private static final Pattern FULL_DISK =
            Pattern.compile("(cannot grow|^cannot write \\S*cluster): (\\S*Exception: )?No space left");

    /** The simulation's record of this group's member on one host. */
    private final class MemberState {
        private final SimulatedMachine host;
        private StateMachineChecker<C, R>.@Nullable CheckedMachine machine;
        private @Nullable NodeView lastView;
        private @Nullable RaftNode checkedNode;
        private final Set<String> snapshots = new HashSet<>();

        /** The id of the member that runs on this host, or that ran here most recently; 0 if no member has run here. */
        private long id;

        private boolean damaged;
        private long starts;

        MemberState(SimulatedMachine host) {
            this.host = host;
        }
    }

    final SimulationEnvironment processes;
    private final ViolationSink violations;
    private final CallDeadlineChecker calls;
    private final StateMachineChecker<C, R> machineChecker;
    private final PoisonCommandSkipper skips;
    private final List<MemberState> states = new ArrayList<>();
    private final TempDirectoryStateMachines realFiles = new TempDirectoryStateMachines();
    private final SimulatedNetwork.Observer traffic = new Traffic();
    private RaftSafetyChecker raftChecker;
    private @Nullable DiskStateMachineFactory diskMachines;
    private SimulatedInPlaceStateMachine.@Nullable Factory inPlaceMachines;
    private int elections;
    private final Set<Long> everVoted = new HashSet<>();
    private final Set<Long> lostVote = new HashSet<>();
    private Runnable atHandover = () -> {};
    private Consumer<List<Long>> atLostVote = remaining -> {};
    private Consumer<List<Long>> atVoters = voters -> {};

    RaftGroupTracker(
            SimulationEnvironment processes,
            CallDeadlineChecker calls,
            ViolationSink violations,
            Codec<C> commands,
            Codec<R> results) {
        this.processes = processes;
        this.calls = calls;
        this.violations = violations;
        this.machineChecker = new StateMachineChecker<>(commands, results);
        this.raftChecker = new RaftSafetyChecker(violations);
        this.skips = new PoisonCommandSkipper(violations);
    }

    /** Returns the member on a host, or null if no member runs there, it has not finished starting, or it has no public API. */
    public abstract @Nullable Raft<C, R, StateMachine<C, R>> member(int host);

    /** Returns the {@link RaftNode} that runs on a host, or null if none does. */
    public abstract @Nullable RaftNode node(int host);

    /** Returns the directory of the snapshots and checkpoints of the member that runs on a host, or ran there last. */
    public abstract Path directory(int host);

    /** Returns the group's name, or the empty string if this is not a hosted group. */
    public String name() {
        return "";
    }

    /**
     * Returns the ID that identifies this group in network messages, or 0 if the group is not one of a multi-group
     * host's application groups.
     */
    public long groupId() {
        return 0;
    }

    /**
     * Returns this group's prefix for trace messages, including a trailing space. Returns the empty string for a
     * cluster of standalone members.
     */
    String title() {
        return "";
    }

    /** Called when the status of the Raft node on a host has changed. */
    void onChanged(int host) {}

    abstract LogAfterPowerLoss openLog(int host, LogAfterPowerLoss.Listener listener);

    /** Returns the id of the member that has started on a host and still runs, or 0. */
    public long runningId(int host) {
        Raft<?, ?, ?> raft = member(host);
        return raft == null ? 0 : raft.id();
    }

    /** Returns the membership as seen by the member on {@code host}, or an empty list if no member runs there. */
    public List<Member> members(int host) {
        Raft<?, ?, ?> raft = member(host);
        return raft == null ? List.of() : raft.members();
    }

    /**
     * Restarts the member on a host if the member has stopped but its process is still running. This can happen only to
     * a hosted replica.
     */
    public void revive(int host) {}

    private MemberState state(int host) {
        var unused = processes.host(host);
        while (states.size() <= host) {
            states.add(new MemberState(processes.host(states.size())));
        }
        return states.get(host);
    }

    /**
     * Wraps the state machine of a member that is starting, so that the invariant checkers can observe it. Returns the
     * wrapper.
     */
    StateMachine<C, R> observe(int host, StateMachine<C, R> own) {
        MemberState state = state(host);
        SimProcess process = processes.process(host);
        if (own instanceof ActiveStateMachine) {
            // Synchronize this host's wall clock with the others. This state machine can use timers, which fire by the
            // wall clock of whichever member is the leader.
            state.host.synchronizeCalendar();
        }
        StateMachineChecker<C, R>.CheckedMachine machine =
                machineChecker.watch("member " + host, own, diskMachines == null ? adapt(state.host, own) : own);
        machine.setBeforePin(process::beforePin);
        machine.setBeforeApply(process::beforeApply);
        state.machine = machine;
        state.starts++;
        if (inPlaceMachines != null) {
            return inPlaceMachines.wrap(process, machine);
        }
        return diskMachines == null ? machine : diskMachines.observe(process, machine);
    }

    /**
     * Makes a state machine usable in the simulation. A {@link DiskStateMachine} needs real files, so this method
     * returns a wrapper that gives it a real temporary directory until the host's process ends. Any other state machine
     * is returned unchanged.
     */
    public <A, B extends @Nullable Object> StateMachine<A, B> adapt(SimulatedMachine host, StateMachine<A, B> machine) {
        if (!(machine instanceof DiskStateMachine<A, B> onDisk)) {
            return machine;
        }
        if (!(machine instanceof InPlaceStateMachine)) {
            machineChecker.explainCheckpoints();
        }
        return realFiles.adapt(onDisk, Objects.requireNonNull(host.process()));
    }

    /** Returns the real temporary directories of this group's state machines. */
    public TempDirectoryStateMachines realFiles() {
        return realFiles;
    }

    /** Deletes the real temporary directories. All processes must have ended. */
    void deleteRealFiles() {
        realFiles.close();
    }

    SimulatedNetwork.Observer traffic() {
        return traffic;
    }

    /**
     * Records whether a fault has damaged the files of the member on a host. If a member reports damaged files that are not marked
     * as damaged, the run fails.
     */
    public void setDamaged(int host, boolean damaged) {
        state(host).damaged = damaged;
        state(host).snapshots.clear();
        if (damaged) {
            raftChecker.onDamage(id(host));
        }
    }

    public boolean isDamaged(int host) {
        return state(host).damaged;
    }

    /**
     * Reports a violation unless the member on a host has stopped for a legitimate reason. Returns true if a failing
     * command stopped the member, which must then be configured to skip that command.
     */
    boolean checkStop(int host, StopReason reason) {
        String address = processes.address(host);
        Throwable cause = reason.cause();
        boolean environment = cause instanceof StorageException
                || cause instanceof StartException
                || (isDamaged(host) && cause instanceof Check.LostEntriesException);
        boolean skippable = skips.onStop(processes.host(host), reason.text(), cause);
        if (reason.kind() == StopReason.Kind.FAILED && !skippable && !environment) {
            processes.violated(Invariant.OWN_INVARIANTS, address + " stops: " + cause, cause);
        }
        if (FULL_DISK.matcher(reason.text()).find()) {
            processes.violated(Invariant.FULL_DISKS_WAIT, address + " stops: " + reason.text(), cause);
        }
        if (!isDamaged(host) && reason.text().contains(DiskStateMachineFactory.DAMAGE)) {
            processes.violated(Invariant.SOUND_DISK_ACCEPTED, address + " stops: " + reason.text(), cause);
        }
        return skippable;
    }

    /**
     * Makes an API call in the process on a host, and checks that the call's future completes within
     * {@code SimulationTimeouts.REQUEST_TIMEOUT}.
     */
    public <T extends @Nullable Object> CompletableFuture<T> call(
            int host, String name, Supplier<CompletableFuture<T>> call) {
        return calls.make(processes.process(host), name, SimulationTimeouts.REQUEST_TIMEOUT, call);
    }

    public SimulationEnvironment processes() {
        return processes;
    }

    /**
     * Sets an action that runs once, in the middle of the next leadership transfer: after the leader has sent
     * {@code TimeoutNow}, and before that message arrives.
     */
    public void setAtHandover(Runnable action) {
        atHandover = action;
    }

    /**
     * Switches to on-disk state machines. Each member that starts after this call keeps its state machine's data on its
     * host's simulated disk instead of in memory.
     */
    public void setDiskMachines(DiskStateMachineFactory value) {
        diskMachines = value;
    }

    /** Makes members that start after this call keep their state in a file that is updated in place. */
    public SimulatedInPlaceStateMachine.Factory keepFilesInPlace(SplittableRandom random) {
        inPlaceMachines = new SimulatedInPlaceStateMachine.Factory(random, processes::violated);
        return inPlaceMachines;
    }

    public Optional<DiskStateMachineFactory> diskMachines() {
        return Optional.ofNullable(diskMachines);
    }

    /**
     * Discards everything that the Raft invariant checker has recorded about member IDs and logs. Called after all
     * disks were lost, so that a new cluster can replace this one without causing violations.
     */
    public void forgetMembers() {
        raftChecker = new RaftSafetyChecker(violations);
    }

    /**
     * Returns a name for the member on a host. The name changes with each restart, so that a history can tell the
     * answers given before a restart from those given after it.
     */
    public String runName(int host) {
        return host + " in its run " + state(host).starts;
    }

    /** Returns the id of the member that runs on a host, or that ran there most recently; 0 if no member has. */
    public long id(int host) {
        return state(host).id;
    }

    /** Returns the host whose current or most recent member has this id, or -1 if there is no such host. */
    public int hostOf(long id) {
        return IntStream.range(0, processes.hosts())
                .filter(host -> id(host) == id)
                .findFirst()
                .orElse(-1);
    }

    public PoisonCommandSkipper skips() {
        return skips;
    }

    public CallDeadlineChecker calls() {
        return calls;
    }

    /**
     * Returns the state machine of the member on a host, in its checking wrapper. Returns null if no process runs on
     * the host.
     */
    public StateMachineChecker<C, R>.@Nullable CheckedMachine machine(int host) {
        return processes.isUp(host) ? state(host).machine : null;
    }

    public StateMachineChecker<C, R> machineChecker() {
        return machineChecker;
    }

    /**
     * Returns the leader's host, or -1 if there is no leader. If several members believe that they lead, returns the
     * host of the one with the highest term.
     */
    public int leader() {
        int leader = -1;
        long term = -1;
        for (int i = 0; i < processes.hosts(); i++) {
            RaftNode node = node(i);
            if (node != null && !node.hasStopped()) {
                NodeView view = node.view();
                if (view.role() == RoleName.LEADER && view.term() > term) {
                    leader = i;
                    term = view.term();
                }
            }
        }
        return leader;
    }

    /** Returns the number of terms that have had a leader so far. */
    public int elections() {
        return elections;
    }

    /**
     * Sets a callback that runs when a voter's removal or demotion is first observed. The callback receives the
     * remaining voters.
     */
    public void setAtLostVote(Consumer<List<Long>> action) {
        atLostVote = action;
    }

    /** Sets a callback that receives the voters whenever a member applies a configuration. */
    public void setAtVoters(Consumer<List<Long>> action) {
        atVoters = action;
    }

    /**
     * Returns the IDs of the members that became voters at some point, and whose removal or demotion no node has
     * applied yet.
     */
    public List<Long> unremovedVoters() {
        return everVoted.stream().filter(id -> !lostVote.contains(id)).toList();
    }

    private void onVoters(List<Long> before, List<Long> now) {
        everVoted.addAll(now);
        atVoters.accept(now);
        if (lostVote.addAll(before.stream().filter(id -> !now.contains(id)).toList())) {
            atLostVote.accept(now);
        }
    }

    /**
     * Sends a request to the member on a host, without waiting for the answer. Returns false and sends nothing if no
     * member runs there, or if the member does not know the cluster's membership yet.
     */
    public boolean onMember(int host, String call, Function<Raft<?, ?, ?>, CompletableFuture<?>> request) {
        Raft<?, ?, ?> raft = member(host);
        if (raft == null || raft.members().isEmpty()) {
            return false;
        }
        var unused = calls.make(
                processes.process(host), call, SimulationTimeouts.REQUEST_TIMEOUT, () -> request.apply(raft));
        return true;
    }

    /**
     * Returns the leader's status as text for an error message, or the empty string if no leader answers. Simulated
     * time passes while this method waits for the answer.
     */
    public String leaderStatus() {
        int leader = leader();
        RaftNode node = leader < 0 ? null : node(leader);
        if (node == null) {
            return "";
        }
        StringBuilder text = new StringBuilder();
        long deadlineNanos = processes.host(leader).clock().nanoTime() + SimulationTimeouts.TICK.toNanos() * 100;
        processes.within(
                leader,
                () -> node.status(deadlineNanos, new Reply<>() {
                    @Override
                    public void done(NodeStatus status) {
                        text.append(status);
                    }

                    @Override
                    public void failed(Failure failure) {
                        text.append(failure.text());
                    }
                }));
        processes.runUntil(() -> text.length() > 0, SimulationTimeouts.TICK.multipliedBy(200));
        return text.toString();
    }

    /**
     * Returns whether a host may still be starting because it is waiting for groups other than this one. Clients cannot
     * write through a host until it has finished starting.
     */
    public boolean waitsForOtherGroups(int host) {
        return false;
    }

    /** Checks a member's invariants. Called each time that the member's process has run a task. */
    @SuppressWarnings("ReferenceEquality") // Safe: each change publishes a new NodeView instance.
    void afterTurn(int host, SimProcess process) {
        RaftNode node = node(host);
        if (node == null) {
            return;
        }
        MemberState state = state(host);
        NodeView view = node.view();
        NodeView before = state.checkedNode == node ? state.lastView : null;
        if (view == before) {
            return;
        }
        state.lastView = view;
        if (before == null || before.configuration() != view.configuration()) {
            onVoters(
                    before == null ? List.of() : before.configuration().voters(),
                    view.configuration().voters());
        }
        onChanged(host);
        if (state.checkedNode != node) {
            state.checkedNode = node;
            state.id = node.id();
            raftChecker.onRun(
                    node.id(),
                    processes.network().incarnation(state.host.address()),
                    listener -> openLog(host, listener),
                    view);
            watch(host, state, process, node);
        }
        if (view.role() == RoleName.LEADER && raftChecker.onLeader(node.id(), view.term())) {
            elections++;
            processes.note("host " + host + ": leads " + title() + "in term " + view.term());
        }
        if (before != null
                && (view.term() < before.term()
                        || view.commit() < before.commit()
                        || view.applied() < before.applied())) {
            violations.report(Invariant.NEVER_BACK, "member " + host + " went back from " + before + " to " + view);
        }
        if (view.role() == RoleName.LEADER && (before == null || view.commit() > before.commit())) {
            raftChecker.onCommit(node.id(), view.term(), view.commit(), view.configuration());
        }
    }

    /**
     * Periodically checks three things about a member: it answers a status request, its pending requests and writes
     * stay within fixed limits, and its snapshots equal those that other members took at the same log index.
     */
    private void watch(int host, MemberState state, SimProcess process, RaftNode node) {
        process.after(WATCH_NANOS, () -> {
            if (node.hasStopped() || state.checkedNode != node) {
                return;
            }
            // On-disk state machines may write different files for equal states, so compare snapshot files only for
            // in-memory state machines.
            if (!state.damaged && diskMachines == null) {
                raftChecker.onSnapshots(
                        node.id(), state.host.disk(), MemberFilePaths.snapshots(directory(host)), state.snapshots);
            }
            boolean[] answered = {false};
            node.status(state.host.clock().nanoTime() + WATCH_NANOS, new Reply<>() {
                @Override
                public void done(NodeStatus status) {
                    answered[0] = true;
                    if (status.openRequestBytes() > MAX_PENDING_BYTES
                            || status.outstandingWrites() > MAX_OUTSTANDING_WRITES) {
                        violations.report(Invariant.BOUNDED, "member " + host + " has too much under way: " + status);
                    }
                }

                @Override
                public void failed(Failure failure) {
                    answered[0] = true;
                }
            });
            process.afterUnpaused(2 * WATCH_NANOS, () -> {
                if (!answered[0] && !node.hasStopped()) {
                    violations.report(
                            Invariant.EVERY_REQUEST_ENDS, "member " + host + " does not answer what its status is");
                }
            });
            watch(host, state, process, node);
        });
    }

    public RaftSafetyChecker raftChecker() {
        return raftChecker;
    }

    /** Observes the simulated network, and reports Raft messages and snapshot transfers to the invariant checkers. */
    private final class Traffic implements SimulatedNetwork.Observer {
        @Override
        public void onSend(Message message) {
            raftChecker.onSend(message);
            if (message instanceof Message.TimeoutNow) {
                processes.after(Duration.ZERO, atHandover);
                atHandover = () -> {};
            }
        }

        @Override
        public void onSnapshot(Message.InstallSnapshot message, boolean failed) {
            processes.note("the snapshot at " + message.snapshot().index() + " from node " + message.from()
                    + " to node " + message.to() + (failed ? " did not arrive" : " arrived"));
            int receiver = hostOf(message.to());
            if (diskMachines != null && !failed && receiver >= 0) {
                diskMachines.onSnapshotArrived(receiver);
            }
        }
    }
}
