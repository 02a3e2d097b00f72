package dev.coracle.testkit.internal.cluster;

import dev.coracle.Codec;
import dev.coracle.DiskStateMachine;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.World;
import dev.coracle.node.Failure;
import dev.coracle.node.NodeStatus;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Check;
import dev.coracle.raft.Message;
import dev.coracle.raft.RoleName;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.application.DiskMachines;
import dev.coracle.testkit.internal.application.RealFiles;
import dev.coracle.testkit.internal.base.MemberFiles;
import dev.coracle.testkit.internal.base.Timing;
import dev.coracle.testkit.internal.check.CallTracker;
import dev.coracle.testkit.internal.check.RaftChecker;
import dev.coracle.testkit.internal.check.SkipSettings;
import dev.coracle.testkit.internal.check.StateMachineChecker;
import dev.coracle.testkit.internal.world.Host;
import dev.coracle.testkit.internal.world.Processes;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulatedNetwork;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The members of one Raft cluster, each in a process on its own host. It starts them, knows how they ended, and checks
 * their invariants after each step.
 */
public final class Cluster<C, R extends @Nullable Object> implements AutoCloseable {
    /** How long the process of a stopped member lives on, so that its threads can deliver the last answers. */
    private static final long LAST_ANSWERS_NANOS = 1_000_000;

    /** After this time a log checks that its files still exist, even if its clock is slow. */
    private static final Duration FILE_CHECK_DELAY = Duration.ofMillis(20);

    /** Of the logs, unless the settings say otherwise: many of them share the memory of one test. */
    private static final int SEGMENT_BYTES = 4 << 20;

    private static final long WATCH_NANOS = 700_000_000;
    private static final long MAX_PENDING_BYTES = 64 << 20;
    private static final int MAX_OUTSTANDING_WRITES = 4_096;

    /** A member's place: its host, and what is known of the run at hand. */
    private final class MemberState {
        private final Host host;
        private StateMachineChecker<C, R>.@Nullable CheckedMachine machine;
        private @Nullable Raft<C, R, StateMachine<C, R>> raft;
        private @Nullable Throwable startFailure;
        private @Nullable StopReason stopReason;
        private @Nullable NodeView lastView;
        private @Nullable RaftNode checkedNode;
        private final Set<String> snapshots = new HashSet<>();
        private boolean starting;

        /** The id under which a member on the host took part last; 0 if none did. */
        private long id;

        private boolean damaged;
        private long starts;

        MemberState(Host host) {
            this.host = host;
        }
    }

    private final Processes processes;
    private final StateMachineChecker<C, R> machineChecker;
    private final Function<Host, StateMachine<C, R>> machines;
    private final Codec<C> commands;
    private final Codec<R> results;
    private final UnaryOperator<RaftBuilder<C, R, StateMachine<C, R>>> settings;
    private final Map<Host, MemberState> states = new HashMap<>();
    private final RaftChecker raftChecker;
    private final CallTracker calls;
    private final RealFiles realFiles = new RealFiles();
    private final SkipSettings skips;

    private BiFunction<Host, StateMachine<C, R>, RaftBuilder<C, R, StateMachine<C, R>>> builders;
    private @Nullable DiskMachines diskMachines;
    private int elections;

    private Runnable atHandover = () -> {};
    private IntConsumer afterStart = host -> {};

    /**
     * Creates a cluster in which no member runs yet.
     *
     * @param machines creates an empty state machine each time that a member starts on a host
     * @param settings changes the configuration of each member
     */
    public Cluster(
            Processes processes,
            Codec<C> commands,
            Codec<R> results,
            Function<Host, StateMachine<C, R>> machines,
            UnaryOperator<RaftBuilder<C, R, ? extends StateMachine<C, R>>> settings) {
        this.processes = processes;
        this.machines = machines;
        this.commands = commands;
        this.results = results;
        this.machineChecker = new StateMachineChecker<>(commands, results);
        this.raftChecker = new RaftChecker(processes::violated);
        this.calls = new CallTracker(processes::violated);
        this.skips = new SkipSettings(processes::violated);
        this.builders = (host, machine) -> Raft.builder(machine, commands, results);
        this.settings = builder -> {
            var unused = settings.apply(builder);
            return builder;
        };
        processes.setStepCheck(machineChecker::violation);
        processes.network().setObserver(new Traffic());
    }

    public Processes processes() {
        return processes;
    }

    private MemberState state(int host) {
        return states.computeIfAbsent(processes.host(host), MemberState::new);
    }

    /** Sets what happens the next time that a leader sends another one to take over, before that hears of it. */
    public void setAtHandover(Runnable action) {
        atHandover = action;
    }

    /** Sets how the configuration of a member begins, for an application that differs from host to host. */
    public void setBuilders(BiFunction<Host, StateMachine<C, R>, RaftBuilder<C, R, StateMachine<C, R>>> value) {
        builders = value;
    }

    /** Sets what the process on a host does next when its member has started. */
    public void setAfterStart(IntConsumer action) {
        afterStart = action;
    }

    /** Lets the members keep their states on their simulated disks. */
    public void setDiskMachines(DiskMachines value) {
        diskMachines = value;
    }

    public Optional<DiskMachines> diskMachines() {
        return Optional.ofNullable(diskMachines);
    }

    // ---- hosts and members

    /** Starts a member as one of those that begin a cluster together: the hosts 0 to {@code count} - 1. */
    public void startFirst(int host, int count) {
        List<Member> members = new ArrayList<>();
        Set<Long> voters = new TreeSet<>();
        for (int i = 0; i < count; i++) {
            members.add(Member.voter(i + 1, processes.address(i)));
            voters.add(i + 1L);
        }
        raftChecker.onFirstVoters(voters);
        start(host, builder -> builder.members(members));
    }

    /**
     * Starts the founder of a cluster. If one of its companions answers and has a cluster, it joins that; or it goes on with
     * what its disk holds.
     */
    public void startFounder(int host, List<Integer> companions) {
        raftChecker.onFirstVoters(Set.of(1L));
        start(host, builder -> builder.bootstrap(addresses(companions)));
    }

    private String[] addresses(List<Integer> hosts) {
        return hosts.stream().map(processes::address).toArray(String[]::new);
    }

    /** The same for one that takes the place of the member with an id, if that is not 0. */
    public void startJoining(int host, List<Integer> others, long replaces) {
        start(
                host,
                builder -> replaces == 0
                        ? builder.join(addresses(others))
                        : builder.join(addresses(others)).replaces(replaces));
    }

    private void start(int number, UnaryOperator<RaftBuilder<C, R, StateMachine<C, R>>> mode) {
        MemberState state = state(number);
        SimProcess process = processes.boot(state.host, turned -> afterTurn(number, state, turned));
        process.atEnd(() -> {
            state.raft = null;
            state.starting = false;
            state.lastView = null;
        });
        StateMachine<C, R> own = machines.apply(state.host);
        StateMachineChecker<C, R>.CheckedMachine machine =
                machineChecker.watch("member " + number, own, adapt(state.host, own));
        machine.setBeforePin(process::beforePin);
        StateMachine<C, R> observer = diskMachines == null ? machine : diskMachines.observe(process, machine);
        state.machine = machine;
        state.raft = null;
        state.startFailure = null;
        state.stopReason = null;
        state.lastView = null;
        state.checkedNode = null;
        state.starting = true;
        state.starts++;
        RaftBuilder<C, R, StateMachine<C, R>> builder = settings.apply(builders.apply(state.host, machine.machine())
                .raftAddress(state.host.address())
                .dataDirectory(MemberFiles.DIRECTORY)
                .segmentBytes(SEGMENT_BYTES)
                .tickInterval(Timing.TICK)
                .requestTimeout(Timing.REQUEST_TIMEOUT));
        skips.configure(state.host, builder);
        processes.note("host " + number + ": a member starts, run " + state.starts);
        process.start(() -> {
            try {
                Raft<C, R, StateMachine<C, R>> started = mode.apply(builder).start(process.world(), observer);
                state.raft = started;
                processes.note("host " + number + ": node " + started.id() + " has started");
                var unused = started.stopped().thenAccept(reason -> onStopped(number, process, reason));
                afterStart.accept(number);
            } catch (StartException | StorageException e) {
                state.startFailure = e;
                if (String.valueOf(e.getMessage()).contains(", and this member has application version")) {
                    processes.violated(
                            Invariant.VERSIONS_SUFFICE, "host " + number + " was refused too late: " + e.getMessage());
                }
                skips.onStop(state.host, String.valueOf(e.getMessage()), e.getCause());
                if (!state.damaged && saysDamaged(e)) {
                    processes.violated(
                            Invariant.SOUND_DISK_ACCEPTED, "host " + number + " refuses its disk: " + e.getMessage());
                }
                processes.note("host " + number + ": does not start: " + e.getMessage());
                process.after(0, () -> endProcess(number, process));
            }
            state.starting = false;
        });
    }

    /** Returns what gets the commands of an application's machine, in the process that has just begun on a host. */
    public <A, B extends @Nullable Object> StateMachine<A, B> adapt(Host host, StateMachine<A, B> machine) {
        if (!(machine instanceof DiskStateMachine<A, B> onDisk)) {
            return machine;
        }
        machineChecker.explainCheckpoints();
        return realFiles.adapt(onDisk, Objects.requireNonNull(host.process()));
    }

    private void onStopped(int host, SimProcess process, StopReason reason) {
        MemberState state = state(host);
        state.stopReason = reason;
        Throwable cause = reason.cause();
        boolean environment = cause instanceof StorageException
                || cause instanceof StartException
                || (state.damaged && cause instanceof Check.LostEntriesException);
        boolean skippable = skips.onStop(state.host, reason.text(), cause);
        if (reason.kind() == StopReason.Kind.FAILED && !skippable && !environment) {
            processes.violated(Invariant.OWN_INVARIANTS, state.host.address() + " stops: " + cause, cause);
        }
        if (!state.damaged && reason.text().contains(DiskMachines.DAMAGE)) {
            processes.violated(Invariant.SOUND_DISK_ACCEPTED, state.host.address() + " stops: " + reason.text(), cause);
        }
        processes.note(state.host.address() + ": stops: " + reason.kind() + ", " + reason.text());
        process.after(LAST_ANSWERS_NANOS, () -> endProcess(host, process));
    }

    private void endProcess(int host, SimProcess process) {
        if (!process.hasEnded()) {
            diskMachines().ifPresent(all -> all.onStopped(process.host()));
            processes.kill(host);
        }
    }

    /** Closes a member in an orderly way, as its application would. */
    public void close(int host) {
        MemberState state = state(host);
        Raft<C, R, StateMachine<C, R>> raft = state.raft;
        SimProcess process = state.host.process();
        if (raft != null && process != null) {
            var unused = calls.block(process, "Raft.close/0", Timing.RECOVERY_LIMIT, () -> {
                raft.close();
                return true;
            });
        }
    }

    /**
     * Removes the data directory of a member while it runs, as somebody may by mistake. The member then stands still for
     * 20 ms, after which its log looks for its files before it acknowledges anything.
     */
    public void removeDirectory(int host) {
        MemberState state = state(host);
        RaftNode node = node(host);
        if (node != null) {
            // What is durable now may be acknowledged later.
            var unused = raftChecker.refreshed(node.id());
        }
        state.host.disk().remove(MemberFiles.DIRECTORY);
        processes.pause(host, FILE_CHECK_DELAY);
    }

    /** Ends every member where it is, with whatever waits in it. Nothing happens in this world any more. */
    @Override
    public void close() {
        try (realFiles) {
            processes.close();
        }
    }

    /** Tells whether a member is being started. */
    public boolean isStarting(int host) {
        return state(host).starting && processes.isUp(host);
    }

    /** The member on a host; null if none runs there or it has not finished starting. */
    @Nullable
    public Raft<C, R, StateMachine<C, R>> member(int host) {
        return processes.isUp(host) ? state(host).raft : null;
    }

    /** Names the run of the member on a host. */
    public String runName(int host) {
        return host + " in its run " + state(host).starts;
    }

    /** Why the last start on a host failed; null if it did not. */
    public @Nullable Throwable startFailure(int host) {
        return state(host).startFailure;
    }

    /** Why the last member on a host stopped; null if it did not stop by itself. */
    public @Nullable StopReason stopReason(int host) {
        return state(host).stopReason;
    }

    /** The id under which a member on a host took part last; 0 if none did. */
    public long id(int host) {
        return state(host).id;
    }

    /** The host on which a member took part last; -1 if another one has taken its place. */
    public int hostOf(long id) {
        return IntStream.range(0, processes.hosts())
                .filter(host -> id(host) == id)
                .findFirst()
                .orElse(-1);
    }

    public SkipSettings skips() {
        return skips;
    }

    public CallTracker calls() {
        return calls;
    }

    /** The node of a running member, for its view of itself; null if there is none. */
    @Nullable
    public RaftNode node(int host) {
        SimProcess process = processes.host(host).process();
        return process == null ? null : process.node();
    }

    /** The state machine of a running member. */
    public StateMachineChecker<C, R>.@Nullable CheckedMachine machine(int host) {
        return processes.isUp(host) ? state(host).machine : null;
    }

    public StateMachineChecker<C, R> machineChecker() {
        return machineChecker;
    }

    /** The host of a member that leads, in the highest term if several think so; -1 if there is none. */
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

    /** How many leaders there were. */
    public int elections() {
        return elections;
    }

    /**
     * Opens a client in a process of its own, on a machine without a member, that knows the addresses of all hosts. What is
     * under way to and from the client is late, lost or broken off as between members.
     */
    public RaftClient<C, R> openClient() {
        return RaftClient.builder(commands, results)
                .addresses(processes.addresses())
                .open(processes.bootClient().world());
    }

    /** Asks the member on a host for something, and does not wait for it; false if there is no member to ask. */
    public boolean onMember(int host, String call, Function<Raft<?, ?, ?>, CompletableFuture<?>> request) {
        Raft<?, ?, ?> raft = member(host);
        if (raft == null || raft.members().isEmpty()) {
            return false;
        }
        var unused = calls.make(processes.process(host), call, Timing.REQUEST_TIMEOUT, () -> request.apply(raft));
        return true;
    }

    /** What the leader's node knows about itself and the others; empty if nobody answers. */
    public String leaderStatus() {
        int leader = leader();
        RaftNode node = leader < 0 ? null : node(leader);
        if (node == null) {
            return "";
        }
        StringBuilder text = new StringBuilder();
        long deadlineNanos = processes.host(leader).clock().nanoTime() + Timing.TICK.toNanos() * 100;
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
        processes.runUntil(() -> text.length() > 0, Timing.TICK.multipliedBy(200));
        return text.toString();
    }

    /** What each host does, a line each. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < processes.hosts(); i++) {
            MemberState state = state(i);
            RaftNode node = node(i);
            text.append("\n  ").append(i).append(": ");
            if (node != null) {
                text.append("node ").append(node.id()).append(' ').append(node.view());
            } else if (processes.isUp(i)) {
                text.append("starting");
            } else {
                text.append("down; ").append(state.stopReason).append("; ").append(state.startFailure);
            }
        }
        return text.toString();
    }

    // ---- checks

    /** What a member says that finds its disk otherwise than it must have left it, and not just that a call failed. */
    private static boolean saysDamaged(Throwable failure) {
        String text = String.valueOf(failure.getMessage());
        return Stream.of(
                        "is corrupt", "cannot be used", "is damaged", "is missing", "holds no log", DiskMachines.DAMAGE)
                .anyMatch(text::contains);
    }

    /** Looks at a member that has done something. */
    @SuppressWarnings("ReferenceEquality") // A node shows another view only when something in it has changed.
    private void afterTurn(int host, MemberState state, SimProcess process) {
        RaftNode node = process.node();
        if (node == null) {
            return;
        }
        NodeView view = node.view();
        NodeView before = state.lastView;
        if (view == before) {
            return;
        }
        state.lastView = view;
        if (state.checkedNode != node) {
            state.checkedNode = node;
            state.id = node.id();
            raftChecker.onRun(
                    node.id(),
                    processes.network().incarnation(state.host.address()),
                    state.host.disk(),
                    MemberFiles.LOG,
                    view);
            watch(host, state, process, node);
        }
        if (view.role() == RoleName.LEADER && raftChecker.onLeader(node.id(), view.term())) {
            elections++;
            processes.note("host " + host + ": leads in term " + view.term());
        }
        if (before != null
                && (view.term() < before.term()
                        || view.commit() < before.commit()
                        || view.applied() < before.applied())) {
            processes.violated(Invariant.NEVER_BACK, "member " + host + " went back from " + before + " to " + view);
        }
        if (view.role() == RoleName.LEADER && (before == null || view.commit() > before.commit())) {
            raftChecker.onCommit(node.id(), view.term(), view.commit(), view.configuration());
        }
    }

    /** Asks a member again and again how much it has under way. */
    private void watch(int host, MemberState state, SimProcess process, RaftNode node) {
        process.after(WATCH_NANOS, () -> {
            if (node.hasStopped() || state.checkedNode != node) {
                return;
            }
            // Equal states on disk have unequal files.
            if (!state.damaged && diskMachines == null) {
                raftChecker.onSnapshots(node.id(), state.host.disk(), MemberFiles.SNAPSHOTS, state.snapshots);
            }
            boolean[] answered = {false};
            node.status(state.host.clock().nanoTime() + WATCH_NANOS, new Reply<>() {
                @Override
                public void done(NodeStatus status) {
                    answered[0] = true;
                    if (status.openRequestBytes() > MAX_PENDING_BYTES
                            || status.outstandingWrites() > MAX_OUTSTANDING_WRITES) {
                        processes.violated(Invariant.BOUNDED, "member " + host + " has too much under way: " + status);
                    }
                }

                @Override
                public void failed(Failure failure) {
                    answered[0] = true;
                }
            });
            process.afterUnpaused(2 * WATCH_NANOS, () -> {
                if (!answered[0] && !node.hasStopped()) {
                    processes.violated(
                            Invariant.EVERY_REQUEST_ENDS, "member " + host + " does not answer what its status is");
                }
            });
            watch(host, state, process, node);
        });
    }

    /** Says that a host's disk was damaged, or that it is sound again. */
    public void setDamaged(int host, boolean damaged) {
        state(host).damaged = damaged;
        state(host).snapshots.clear();
    }

    /** How many processes have begun so far. */
    public long starts() {
        return states.values().stream().mapToLong(state -> state.starts).sum();
    }

    /** What is done with a host's disk while no member runs there. */
    public interface Maintenance {
        void run(World world) throws IOException, StartException, StorageException;
    }

    /** Does something with a host's disk, on which no member may run. */
    public void maintain(int host, Maintenance work) throws IOException, StartException, StorageException {
        Host machine = state(host).host;
        try {
            work.run(processes.boot(machine).world());
        } finally {
            machine.kill();
        }
    }

    /**
     * Puts a copy of a member's disk into a host, whose own is gone then. What the member with that id promised is not
     * expected of the copy.
     */
    public void putCopy(int host, SimDisk copy, long id) {
        state(host).host.replaceDisk(copy);
        setDamaged(host, true);
        raftChecker.onCopy(id);
    }

    public RaftChecker raftChecker() {
        return raftChecker;
    }

    /** Passes the members' messages to the checks. */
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
