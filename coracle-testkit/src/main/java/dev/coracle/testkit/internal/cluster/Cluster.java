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
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the members of one simulated Raft cluster, each in a process on its own host. This class starts the members and
 * records why each one stopped. It also checks a member's invariants each time that the member's process has run a
 * task.
 */
public final class Cluster<C, R extends @Nullable Object> implements AutoCloseable {
    /**
     * How long a process stays alive after its member has stopped. In this time the process delivers the member's last
     * answers to the callers that are waiting for them.
     */
    private static final long LAST_ANSWERS_NANOS = 1_000_000;

    /**
     * How long a member is paused after its data directory is deleted. The pause must outlast the interval at which a
     * member checks that its log files exist, even on a slow clock.
     */
    private static final Duration FILE_CHECK_DELAY = Duration.ofMillis(20);

    /**
     * The default size of one file of a member's Raft log. The size is small because all simulated disks are kept in
     * the test JVM's heap.
     */
    private static final int SEGMENT_BYTES = 4 << 20;

    private static final long WATCH_NANOS = 700_000_000;
    private static final long MAX_PENDING_BYTES = 64 << 20;
    private static final int MAX_OUTSTANDING_WRITES = 4_096;

    /**
     * What the simulation tracks about the member on one host. Most fields are reset each time that a member starts on
     * that host.
     */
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

        /** The id of the member that runs on this host, or that ran here most recently; 0 if no member has run here. */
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
    private final CallTracker calls;
    private final RealFiles realFiles = new RealFiles();
    private final SkipSettings skips;

    private BiFunction<Host, StateMachine<C, R>, RaftBuilder<C, R, StateMachine<C, R>>> builders;
    private RaftChecker raftChecker;
    private @Nullable DiskMachines diskMachines;
    private int elections;

    private Runnable atHandover = () -> {};
    private IntConsumer afterStart = host -> {};

    /**
     * Creates a cluster in which no member runs yet.
     *
     * @param machines creates an empty state machine each time that a member starts on a host
     * @param settings adjusts a member's {@code RaftBuilder} before each start of that member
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

    /**
     * Sets an action that runs once, in the middle of the next leadership transfer: after the leader has sent
     * {@code TimeoutNow}, and before that message arrives.
     */
    public void setAtHandover(Runnable action) {
        atHandover = action;
    }

    /**
     * Sets the function that creates the {@code RaftBuilder} for each member that starts. The function receives the
     * member's host, so it can configure each host differently.
     */
    public void setBuilders(BiFunction<Host, StateMachine<C, R>, RaftBuilder<C, R, StateMachine<C, R>>> value) {
        builders = value;
    }

    /**
     * Sets a callback that is called each time that a member has started. The callback receives the number of the
     * member's host, and runs in the member's simulated process.
     */
    public void setAfterStart(IntConsumer action) {
        afterStart = action;
    }

    /**
     * Switches to on-disk state machines. Each member that starts after this call keeps its state machine's data on its
     * host's simulated disk instead of in memory.
     */
    public void setDiskMachines(DiskMachines value) {
        diskMachines = value;
    }

    public Optional<DiskMachines> diskMachines() {
        return Optional.ofNullable(diskMachines);
    }

    // ---- hosts and members

    /**
     * Starts one of the initial members of a cluster. The initial members are those on the hosts 0 to {@code count} -
     * 1.
     */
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
     * Starts a member on {@code host}. If its disk has data, the member resumes from that data. Otherwise, if one of
     * the hosts {@code companions} already belongs to a cluster, the member joins that cluster. Otherwise it founds a
     * new cluster.
     */
    public void startFounder(int host, List<Integer> companions) {
        raftChecker.onFirstVoters(Set.of(1L));
        start(host, builder -> builder.bootstrap(addresses(companions)));
    }

    /** Starts a member on {@code host} with the settings that all pods share: the first hosts are the founders. */
    public void startPod(int host, int founders) {
        raftChecker.onFirstVoters(LongStream.rangeClosed(1, founders).boxed().collect(Collectors.toSet()));
        String[] addresses = addresses(IntStream.range(0, founders).boxed().toList());
        start(host, builder -> builder.founders(addresses));
    }

    /** Forgets the ids and logs of a cluster that lost all its disks before it had a leader. A new one may take its place. */
    void forgetMembers() {
        raftChecker = new RaftChecker(processes::violated);
    }

    private String[] addresses(List<Integer> hosts) {
        return hosts.stream().map(processes::address).toArray(String[]::new);
    }

    /**
     * Starts a member on {@code host}. If the host's disk has data, the member resumes from that data. Otherwise the
     * member asks to join the cluster that runs on the hosts {@code others}.
     *
     * @param replaces the id of an existing member that the joining member replaces, or 0 to replace none
     */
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

    /**
     * Makes a state machine usable in the simulation. A {@link DiskStateMachine} needs real files, so this method
     * returns a wrapper that gives it a real temporary directory until the host's process ends. Any other state machine
     * is returned unchanged.
     */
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

    /**
     * Starts an orderly shutdown of the member on a host by calling {@link Raft#close}. Does not wait for the shutdown
     * to finish.
     */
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
     * Deletes the data directory of a running member, as an operator might by mistake. A member checks periodically
     * that its log files exist. This method pauses the member until its next check is due, so that the member notices
     * the deletion before it acknowledges any new entry.
     */
    public void removeDirectory(int host) {
        MemberState state = state(host);
        RaftNode node = node(host);
        if (node != null) {
            // Let the RaftChecker read the member's log before the log is deleted. The member may later acknowledge
            // entries that it synced before the deletion, and the checker must know that they were on disk.
            var unused = raftChecker.refreshed(node.id());
        }
        state.host.disk().remove(MemberFiles.DIRECTORY);
        processes.pause(host, FILE_CHECK_DELAY);
    }

    /** Kills all simulated processes, and deletes the real temporary directories that on-disk state machines used. */
    @Override
    public void close() {
        try (realFiles) {
            processes.close();
        }
    }

    /** Tells whether the member on a host is still starting up. */
    public boolean isStarting(int host) {
        return state(host).starting && processes.isUp(host);
    }

    /** Returns the member on a host, or null if no member runs there or it has not finished starting. */
    @Nullable
    public Raft<C, R, StateMachine<C, R>> member(int host) {
        return processes.isUp(host) ? state(host).raft : null;
    }

    /**
     * Returns a name for the member on a host. The name changes with each restart, so that a history can tell the
     * answers given before a restart from those given after it.
     */
    public String runName(int host) {
        return host + " in its run " + state(host).starts;
    }

    /** Returns the exception thrown by the latest attempt to start a member on a host, or null if it threw none. */
    public @Nullable Throwable startFailure(int host) {
        return state(host).startFailure;
    }

    /**
     * Returns why the most recently started member on a host has stopped. Returns null if that member is still running,
     * or if its process was killed before the member could report a reason.
     */
    public @Nullable StopReason stopReason(int host) {
        return state(host).stopReason;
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

    public SkipSettings skips() {
        return skips;
    }

    public CallTracker calls() {
        return calls;
    }

    /** Returns the {@link RaftNode} that runs on a host, or null if none does. */
    @Nullable
    public RaftNode node(int host) {
        SimProcess process = processes.host(host).process();
        return process == null ? null : process.node();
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

    /** Opens a client that knows the addresses of all hosts. The client runs in a new process on a separate host. */
    public RaftClient<C, R> openClient() {
        return openClient(true);
    }

    /**
     * Like {@link #openClient()}, but lets the caller choose whether the client sends a query again when the leader
     * dies without answering. See {@link RaftClient.Builder#repeatLostQueries}.
     */
    public RaftClient<C, R> openClient(boolean repeatLostQueries) {
        return RaftClient.builder(commands, results)
                .repeatLostQueries(repeatLostQueries)
                .addresses(processes.addresses())
                .open(processes.bootClient().world());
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
        var unused = calls.make(processes.process(host), call, Timing.REQUEST_TIMEOUT, () -> request.apply(raft));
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

    /** Describes the state of each host, one line per host. */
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

    /** Tells whether an exception's message reports damaged or missing files, as opposed to a failed disk operation. */
    private static boolean saysDamaged(Throwable failure) {
        String text = String.valueOf(failure.getMessage());
        return Stream.of(
                        "is corrupt", "cannot be used", "is damaged", "is missing", "holds no log", DiskMachines.DAMAGE)
                .anyMatch(text::contains);
    }

    /** Checks a member's invariants. Called each time that the member's process has run a task. */
    @SuppressWarnings("ReferenceEquality") // A node publishes a new view only when something has changed.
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

    /**
     * Records whether a fault has damaged a host's disk. If a member reports damaged files on a disk that is not marked
     * as damaged, the run fails.
     */
    public void setDamaged(int host, boolean damaged) {
        state(host).damaged = damaged;
        state(host).snapshots.clear();
    }

    /** Returns how often a member has been started, summed over all hosts. Restarts count too. */
    public long starts() {
        return states.values().stream().mapToLong(state -> state.starts).sum();
    }

    /** Work that an operator does on a host's disk while no member runs there, such as restoring a backup. */
    public interface Maintenance {
        void run(World world) throws IOException, StartException, StorageException;
    }

    /** Runs {@code work} on a host's disk, in a temporary process. No member may be running on that host. */
    public void maintain(int host, Maintenance work) throws IOException, StartException, StorageException {
        Host machine = state(host).host;
        try {
            work.run(processes.boot(machine).world());
        } finally {
            machine.kill();
        }
    }

    /**
     * Replaces a host's disk with {@code copy}, an earlier copy of the disk of member {@code id}. The copy may lack
     * votes and log entries that the member stored later. So this method turns off the checks that assume that a member
     * never forgets a vote or an entry.
     */
    public void putCopy(int host, SimDisk copy, long id) {
        state(host).host.replaceDisk(copy);
        setDamaged(host, true);
        raftChecker.onCopy(id);
    }

    public RaftChecker raftChecker() {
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
