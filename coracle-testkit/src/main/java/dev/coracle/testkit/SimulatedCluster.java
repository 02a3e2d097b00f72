package dev.coracle.testkit;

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
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Members of a cluster in a simulated world, each on a host of its own, numbered from 0. Time passes only in {@link #run}
 * and its like, and everything that happens meanwhile, faults included, follows from the seed and the calls of this class.
 *
 * <p>After each step some things are checked: a term has one leader, what a member has promised it remembers, terms,
 * commit and applied indexes never fall, and all members apply the same. {@link #run} throws an {@link AssertionError}
 * when one of them does not hold.
 *
 * <p>A {@link DiskStateMachine} gets real temporary directories, which {@link #close} removes. It is closed when its process
 * ends.
 *
 * <p>Used by one thread. When that waits for a member's answer, by {@code join} for example, time passes until it is there.
 *
 * @param <C> the commands
 * @param <R> the results
 */
public final class SimulatedCluster<C, R extends @Nullable Object> implements AutoCloseable {
    /** The length of a tick, unless the settings say otherwise. An election timeout is ten. */
    public static final Duration TICK = Duration.ofMillis(10);

    /** Longer than a log goes on without a look for its files, by a slow clock too. */
    private static final long LAST_ANSWERS_NANOS = 1_000_000;

    private static final Duration UNSEEN = Duration.ofMillis(20);

    /** How long a request may take that names no time, unless the settings say otherwise. */
    static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(1);

    static final Path DIRECTORY = Path.of("/data");
    static final Path LOG = DIRECTORY.resolve("wal");
    static final Path SNAPSHOTS = DIRECTORY.resolve("snap");

    /** Of the logs, unless the settings say otherwise: many of them share the memory of one test. */
    private static final int SEGMENT_BYTES = 4 << 20;

    private static final Duration FOR_EVER = Duration.ofDays(10_000);
    private static final long WATCH_NANOS = 700_000_000;
    private static final long MOST_PENDING_BYTES = 64 << 20;
    private static final int MOST_OUTSTANDING_WRITES = 4_096;

    /** A member's place: its host, and what is known of the run at hand. */
    private final class Seat {
        private final Host host;
        private Agreement<C, R>.@Nullable Watched machine;
        private @Nullable Raft<C, R, StateMachine<C, R>> raft;
        private @Nullable Throwable startFailure;
        private @Nullable StopReason stopReason;
        private @Nullable NodeView before;
        private @Nullable RaftNode seen;
        private final Set<String> snapshots = new HashSet<>();
        private boolean starting;

        /** The id under which a member on the host took part last; 0 if none did. */
        private long id;

        private boolean damaged;
        private long run;

        Seat(Host host) {
            this.host = host;
        }
    }

    private final SplittableRandom random;
    private final Events events = new Events();
    private final SimulatedNetwork network;
    private final Agreement<C, R> agreement;
    private final Function<Host, StateMachine<C, R>> machines;
    private final Codec<C> commands;
    private final Codec<R> results;
    private final UnaryOperator<RaftBuilder<C, R, StateMachine<C, R>>> settings;
    private final List<Seat> seats = new ArrayList<>();
    private final Map<SimProcess, Seat> byProcess = new HashMap<>();
    private final Invariants invariants = new Invariants(this::fail);
    private final Calls calls = new Calls(this::fail);
    private final RealFiles realFiles = new RealFiles();
    private final SkipSettings skips = new SkipSettings(this::fail);

    /** The hosts of clients and of other clusters. */
    private final List<Host> outsiders = new ArrayList<>();

    private BiFunction<Host, StateMachine<C, R>, RaftBuilder<C, R, StateMachine<C, R>>> builders;
    private @Nullable Violation violation;
    private @Nullable DiskMachines diskMachines;
    private int elections;
    private int moves;

    private @Nullable Consumer<String> diary;
    private Runnable atHandover = () -> {};
    private IntConsumer afterStart = host -> {};

    /**
     * A world without hosts.
     *
     * @param machines makes a member's state machine, empty, at each of its starts
     * @param settings changes how members run; time in them is simulated time
     */
    public SimulatedCluster(
            long seed,
            Supplier<? extends StateMachine<C, R>> machines,
            Codec<C> commands,
            Codec<R> results,
            UnaryOperator<RaftBuilder<C, R, ? extends StateMachine<C, R>>> settings) {
        this(seed, commands, results, host -> machines.get(), settings);
    }

    /** The same for state machines that depend on their host. */
    SimulatedCluster(
            long seed,
            Codec<C> commands,
            Codec<R> results,
            Function<Host, StateMachine<C, R>> machines,
            UnaryOperator<RaftBuilder<C, R, ? extends StateMachine<C, R>>> settings) {
        this.machines = machines;
        this.random = new SplittableRandom(seed);
        this.network = new SimulatedNetwork(events, random.split(), new SimulatedNetwork.Observer() {
            @Override
            public void onSend(SimProcess sender, Message message) {
                invariants.onSend(message);
                if (message instanceof Message.TimeoutNow) {
                    events.after(0, atHandover);
                    atHandover = () -> {};
                }
            }

            @Override
            public void onSnapshot(Message.InstallSnapshot message, boolean failed) {
                note("the snapshot at " + message.snapshot().index() + " from node " + message.from() + " to node "
                        + message.to() + (failed ? " did not arrive" : " arrived"));
                if (diskMachines != null && !failed) {
                    diskMachines.onArrived(message);
                }
            }
        });
        this.agreement = new Agreement<>(commands, results);
        this.commands = commands;
        this.results = results;
        this.builders = (host, machine) -> Raft.builder(machine, commands, results);
        this.settings = builder -> {
            var unused = settings.apply(builder);
            return builder;
        };
    }

    private void fail(Invariant invariant, String text) {
        fail(invariant, text, null);
    }

    private void fail(Invariant invariant, String text, @Nullable Throwable cause) {
        if (violation == null) {
            violation = new Violation(invariant, "at " + time() + ": " + text, cause);
        }
    }

    /** Sets who hears, a line each, of what happens to hosts and members. */
    public void setDiary(Consumer<String> newDiary) {
        diary = newDiary;
    }

    /** Tells something to whoever keeps a diary. */
    void note(String text) {
        if (diary != null) {
            diary.accept(String.format("%12.6f  %s", events.nowNanos() / 1e9, text));
        }
    }

    /** Sets what happens the next time that a leader sends another one to take over, before that hears of it. */
    void setAtHandover(Runnable action) {
        atHandover = action;
    }

    /** Sets how the configuration of a member begins, for an application that differs from host to host. */
    void setBuilders(BiFunction<Host, StateMachine<C, R>, RaftBuilder<C, R, StateMachine<C, R>>> value) {
        builders = value;
    }

    /** Sets what the process on a host does next when its member has started. */
    void setAfterStart(IntConsumer action) {
        afterStart = action;
    }

    /** Lets the members keep their states on their simulated disks. */
    void setDiskMachines(DiskMachines value) {
        diskMachines = value;
    }

    Optional<DiskMachines> diskMachines() {
        return Optional.ofNullable(diskMachines);
    }

    // ---- hosts and members

    /** Adds a host whose disk is empty and returns its number. */
    public int addHost() {
        int number = seats.size();
        seats.add(new Seat(new Host("10.0.0." + (number + 1) + ":7000", events, random.split())));
        return number;
    }

    /** The number of hosts. */
    public int hosts() {
        return seats.size();
    }

    /** Gives a host another address, as a container gets one whenever it starts. Nothing may run on it. */
    public void move(int host) {
        if (isUp(host)) {
            throw new IllegalStateException("host " + host + " runs; end its member before");
        }
        moves++;
        seat(host).host.move("10.1." + moves / 250 + "." + (moves % 250 + 1) + ":7000");
    }

    private Seat seat(int host) {
        if (host < 0 || host >= seats.size()) {
            throw new IllegalArgumentException(
                    "host: " + host + " is none of the " + seats.size() + " that addHost has added, counted from 0");
        }
        return seats.get(host);
    }

    /** Where the member on a host is found by the others. */
    public String address(int host) {
        return seat(host).host.address();
    }

    /** Starts a member as one of those that begin a cluster together: the hosts 0 to {@code count} - 1. */
    public void startFirst(int host, int count) {
        List<Member> members = new ArrayList<>();
        Set<Long> voters = new TreeSet<>();
        for (int i = 0; i < count; i++) {
            members.add(Member.voter(i + 1, address(i)));
            voters.add(i + 1L);
        }
        invariants.onFirstVoters(voters);
        start(host, builder -> builder.members(members));
    }

    /**
     * Starts the founder of a cluster. If one of its companions answers and has a cluster, it joins that; or it goes on with
     * what its disk holds.
     */
    public void startFounder(int host, List<Integer> companions) {
        invariants.onFirstVoters(Set.of(1L));
        start(host, builder -> builder.bootstrap(addresses(companions)));
    }

    private String[] addresses(List<Integer> hosts) {
        return hosts.stream().map(this::address).toArray(String[]::new);
    }

    /** Starts a member that joins the cluster of others, or goes on with what its disk holds. */
    public void startJoining(int host, List<Integer> others) {
        startJoining(host, others, 0);
    }

    /** The same for one that takes the place of the member with an id, if that is not 0. */
    void startJoining(int host, List<Integer> others, long replaces) {
        start(
                host,
                builder -> replaces == 0
                        ? builder.join(addresses(others))
                        : builder.join(addresses(others)).replaces(replaces));
    }

    private void start(int number, UnaryOperator<RaftBuilder<C, R, StateMachine<C, R>>> mode) {
        Seat seat = seat(number);
        SimProcess process = seat.host.boot(network, turned -> afterTurn(number, seat, turned), this::awaitAnswer);
        StateMachine<C, R> own = machines.apply(seat.host);
        Agreement<C, R>.Watched machine = agreement.watch("member " + number, own, adapt(seat.host, own));
        machine.setBeforePin(process::beforePin);
        StateMachine<C, R> observer = diskMachines == null ? machine : diskMachines.observe(process, machine);
        seat.machine = machine;
        seat.raft = null;
        seat.startFailure = null;
        seat.stopReason = null;
        seat.before = null;
        seat.seen = null;
        seat.starting = true;
        seat.run++;
        byProcess.put(process, seat);
        RaftBuilder<C, R, StateMachine<C, R>> builder = settings.apply(builders.apply(seat.host, machine.machine())
                .raftAddress(seat.host.address())
                .dataDirectory(DIRECTORY)
                .segmentBytes(SEGMENT_BYTES)
                .tickInterval(TICK)
                .requestTimeout(REQUEST_TIMEOUT));
        skips.configure(seat.host, builder);
        note("host " + number + ": a member starts, run " + seat.run);
        process.start(() -> {
            try {
                Raft<C, R, StateMachine<C, R>> started = mode.apply(builder).start(process.world(), observer);
                seat.raft = started;
                note("host " + number + ": node " + started.id() + " has started");
                var unused = started.stopped().thenAccept(reason -> stopped(seat, process, reason));
                afterStart.accept(number);
            } catch (StartException | StorageException e) {
                seat.startFailure = e;
                if (String.valueOf(e.getMessage()).contains(", and this member has application version")) {
                    fail(Invariant.VERSIONS_SUFFICE, "host " + number + " was refused too late: " + e.getMessage());
                }
                skips.onStop(seat.host, String.valueOf(e.getMessage()), e.getCause());
                if (!seat.damaged && saysDamaged(e)) {
                    fail(Invariant.SOUND_DISK_ACCEPTED, "host " + number + " refuses its disk: " + e.getMessage());
                }
                note("host " + number + ": does not start: " + e.getMessage());
                process.after(0, () -> leave(seat, process));
            }
            seat.starting = false;
        });
    }

    /** Returns what gets the commands of an application's machine, in the process that has just begun on a host. */
    <A, B extends @Nullable Object> StateMachine<A, B> adapt(Host host, StateMachine<A, B> machine) {
        if (!(machine instanceof DiskStateMachine<A, B> onDisk)) {
            return machine;
        }
        agreement.explainCheckpoints();
        return realFiles.adapt(onDisk, Objects.requireNonNull(host.process()));
    }

    private void stopped(Seat seat, SimProcess process, StopReason reason) {
        seat.stopReason = reason;
        Throwable cause = reason.cause();
        boolean environment = cause instanceof StorageException
                || cause instanceof StartException
                || (seat.damaged && cause instanceof Check.LostEntriesException);
        boolean skippable = skips.onStop(seat.host, reason.text(), cause);
        if (reason.kind() == StopReason.Kind.FAILED && !skippable && !environment) {
            fail(Invariant.OWN_INVARIANTS, seat.host.address() + " stops: " + cause, cause);
        }
        if (!seat.damaged && reason.text().contains(DiskMachines.DAMAGE)) {
            fail(Invariant.SOUND_DISK_ACCEPTED, seat.host.address() + " stops: " + reason.text(), cause);
        }
        note(seat.host.address() + ": stops: " + reason.kind() + ", " + reason.text());
        // The process ends once its other threads have delivered the last answers.
        process.after(LAST_ANSWERS_NANOS, () -> leave(seat, process));
    }

    private void leave(Seat seat, SimProcess process) {
        if (seat.host.process() == process) {
            diskMachines().ifPresent(all -> all.onStopped(seat.host));
            seat.host.kill();
            network.ended(seat.host.address());
            forget(seat, process);
        }
    }

    private void forget(Seat seat, @Nullable SimProcess process) {
        seat.raft = null;
        seat.starting = false;
        seat.before = null;
        if (process != null) {
            byProcess.remove(process);
        }
    }

    /** Cuts a host's power: of what its disk was not told to keep, chance takes what it wants. */
    public void crash(int host) {
        Seat seat = seat(host);
        SimProcess process = seat.host.process();
        seat.host.crash();
        forget(seat, process);
    }

    /** Ends a member's process at once; the machine below it goes on. */
    public void kill(int host) {
        Seat seat = seat(host);
        SimProcess process = seat.host.process();
        seat.host.kill();
        network.ended(seat.host.address());
        forget(seat, process);
    }

    /** Closes a member in an orderly way, as its application would. */
    public void close(int host) {
        Seat seat = seat(host);
        Raft<C, R, StateMachine<C, R>> raft = seat.raft;
        SimProcess process = seat.host.process();
        if (raft != null && process != null) {
            var unused = calls.block(process, "Raft.close/0", Simulation.CALM, () -> {
                raft.close();
                return true;
            });
        }
    }

    /** Stops all threads of a member for a while, as a debugger or a garbage collection does. */
    public void pause(int host, Duration time) {
        SimProcess process = seat(host).host.process();
        if (process != null) {
            process.pause(time.toNanos());
        }
    }

    /**
     * Removes the data directory of a member while it runs, as somebody may by mistake. The member then stands still for
     * 20 ms, after which its log looks for its files before it acknowledges anything.
     */
    public void removeDirectory(int host) {
        Seat seat = seats.get(host);
        RaftNode node = node(host);
        if (node != null) {
            // What is durable now may be acknowledged later.
            var unused = invariants.refreshed(node.id());
        }
        seat.host.disk().remove(DIRECTORY);
        pause(host, UNSEEN);
    }

    /** Ends every member where it is, with whatever waits in it. Nothing happens in this world any more. */
    @Override
    public void close() {
        try (realFiles) {
            for (int host = 0; host < seats.size(); host++) {
                kill(host);
            }
            outsiders.forEach(Host::kill);
        }
    }

    /** Tells whether a process runs on a host, started or not. */
    public boolean isUp(int host) {
        SimProcess process = seat(host).host.process();
        return process != null && !process.hasEnded();
    }

    /** Tells whether a member is being started. */
    public boolean isStarting(int host) {
        return seat(host).starting && isUp(host);
    }

    /** The running member on a host; null if there is none that has finished its start. */
    public @Nullable Raft<C, R, ? extends StateMachine<C, R>> member(int host) {
        Seat seat = seat(host);
        return isUp(host) ? seat.raft : null;
    }

    /**
     * The same with the type of its state machine, for queries.
     *
     * @throws ClassCastException if the state machines are of another type
     */
    @SuppressWarnings("unchecked") // The machine of this very member was checked.
    public <S extends StateMachine<C, R>> @Nullable Raft<C, R, S> member(int host, Class<S> machineType) {
        Agreement<C, R>.Watched machine = machine(host);
        if (machine != null) {
            var unused = machineType.cast(machine.machine());
        }
        return (@Nullable Raft<C, R, S>) (@Nullable Raft<?, ?, ?>) raft(host);
    }

    @Nullable
    Raft<C, R, StateMachine<C, R>> raft(int host) {
        return isUp(host) ? seat(host).raft : null;
    }

    /** Names the run of the member on a host. */
    String life(int host) {
        return host + " in its run " + seat(host).run;
    }

    /** Why the last start on a host failed; null if it did not. */
    public @Nullable Throwable startFailure(int host) {
        return seat(host).startFailure;
    }

    /** Why the last member on a host stopped; null if it did not stop by itself. */
    public @Nullable StopReason stopReason(int host) {
        return seat(host).stopReason;
    }

    /** The id under which a member on a host took part last; 0 if none did. */
    long id(int host) {
        return seat(host).id;
    }

    /** The host on which a member took part last; -1 if another one has taken its place. */
    int hostOf(long id) {
        return IntStream.range(0, hosts())
                .filter(host -> id(host) == id)
                .findFirst()
                .orElse(-1);
    }

    /** The process of a host that is up. */
    SimProcess process(int host) {
        return Objects.requireNonNull(seat(host).host.process());
    }

    SkipSettings skips() {
        return skips;
    }

    Calls calls() {
        return calls;
    }

    /** The node of a running member, for its view of itself; null if there is none. */
    @Nullable
    RaftNode node(int host) {
        SimProcess process = seat(host).host.process();
        return process == null ? null : process.node();
    }

    /** The state machine of a running member. */
    Agreement<C, R>.@Nullable Watched machine(int host) {
        return isUp(host) ? seat(host).machine : null;
    }

    Host host(int number) {
        return seat(number).host;
    }

    Agreement<C, R> agreement() {
        return agreement;
    }

    /** The host of a member that leads, in the highest term if several think so; -1 if there is none. */
    public int leader() {
        int leader = -1;
        long term = -1;
        for (int i = 0; i < seats.size(); i++) {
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

    // ---- the network

    /** Cuts the way from one host to another; the way back stays as it is. */
    public void cut(int from, int to) {
        network.cut(address(from), address(to));
    }

    /** Cuts a host off from all others, both ways. */
    public void isolate(int host) {
        for (int other = 0; other < seats.size(); other++) {
            if (other != host) {
                cut(host, other);
                cut(other, host);
            }
        }
    }

    /** Mends every way that was cut. */
    public void mend() {
        network.mend();
    }

    SimulatedNetwork network() {
        return network;
    }

    // ---- time

    /** Lets time pass. */
    public void run(Duration time) {
        runUntil(() -> false, time);
    }

    /** Lets time pass until something holds, but not more than so much; tells whether it holds. */
    public boolean runUntil(BooleanSupplier condition, Duration atMost) {
        long untilNanos = events.nowNanos() + atMost.toNanos();
        while (!condition.getAsBoolean()) {
            boolean more = events.next(untilNanos);
            check();
            if (!more) {
                return condition.getAsBoolean();
            }
        }
        return true;
    }

    /** Lets time pass until a future is done, but not more than so much; tells whether it is. */
    public boolean runUntilDone(CompletableFuture<?> future, Duration atMost) {
        return runUntil(future::isDone, atMost);
    }

    /** Lets time pass for a test that waits for a member's answer, as {@code join} does. Members end each request in time. */
    private void awaitAnswer(BooleanSupplier answered) {
        if (events.areHappening()) {
            throw new IllegalStateException(
                    "what happens in the simulated world cannot wait for an answer: let whenComplete go on with it");
        }
        runUntil(answered, FOR_EVER);
    }

    /**
     * Opens a client in a process of its own, on a machine without a member, that knows the addresses of all hosts. What is
     * under way to and from the client is late, lost or broken off as between members.
     */
    public RaftClient<C, R> openClient() {
        return RaftClient.builder(commands, results)
                .addresses(addresses())
                .open(bootClient().world());
    }

    /** The current addresses of all hosts. */
    List<String> addresses() {
        return seats.stream().map(seat -> seat.host.address()).toList();
    }

    /** A process on a new machine without a member. */
    SimProcess bootClient() {
        return boot(addOutsider("10.2.0." + (outsiders.size() + 1) + ":7000"));
    }

    /** Adds a machine that has no number and no member of this cluster. */
    Host addOutsider(String address) {
        Host machine = new Host(address, events, random.split());
        outsiders.add(machine);
        return machine;
    }

    /** Begins a process that is no member of this cluster. */
    SimProcess boot(Host machine) {
        return machine.boot(network, turned -> {}, this::awaitAnswer);
    }

    /** The simulated time since the beginning. */
    public Duration time() {
        return Duration.ofNanos(events.nowNanos());
    }

    /** Plans something outside of all members: what clients do, or a fault. */
    public void after(Duration delay, Runnable action) {
        events.after(delay.toNanos(), action);
    }

    /** Plans something that happens within a member's process, and waits while that is paused; nothing if it is down. */
    public void within(int host, Runnable action) {
        SimProcess process = seat(host).host.process();
        if (process != null) {
            process.after(0, action);
        }
    }

    /** Asks the member on a host for something, and does not wait for it; false if there is no member to ask. */
    boolean onMember(int host, String call, Function<Raft<?, ?, ?>, CompletableFuture<?>> request) {
        Raft<?, ?, ?> raft = raft(host);
        if (raft == null || raft.members().isEmpty()) {
            return false;
        }
        var unused = calls.make(process(host), call, REQUEST_TIMEOUT, () -> request.apply(raft));
        return true;
    }

    /** How much has happened so far. */
    public long happened() {
        return events.happened();
    }

    /** A number that depends on all messages that arrived, in their order, and when. */
    public long trace() {
        return network.trace();
    }

    /** What the leader's node knows about itself and the others; empty if nobody answers. */
    String leaderStatus() {
        int leader = leader();
        RaftNode node = leader < 0 ? null : node(leader);
        if (node == null) {
            return "";
        }
        StringBuilder text = new StringBuilder();
        long deadlineNanos = host(leader).clock().nanoTime() + TICK.toNanos() * 100;
        within(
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
        runUntil(() -> text.length() > 0, TICK.multipliedBy(200));
        return text.toString();
    }

    /** What each host does, a line each. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < seats.size(); i++) {
            Seat seat = seat(i);
            RaftNode node = node(i);
            text.append("\n  ").append(i).append(": ");
            if (node != null) {
                text.append("node ").append(node.id()).append(' ').append(node.view());
            } else if (isUp(i)) {
                text.append("starting");
            } else {
                text.append("down; ").append(seat.stopReason).append("; ").append(seat.startFailure);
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

    private void check() {
        if (violation == null) {
            violation = agreement.violation();
        }
        if (violation != null) {
            throw violation;
        }
    }

    /** Looks at a member that has done something. */
    @SuppressWarnings("ReferenceEquality") // A node shows another view only when something in it has changed.
    private void afterTurn(int host, Seat seat, SimProcess process) {
        RaftNode node = process.node();
        if (node == null) {
            return;
        }
        NodeView view = node.view();
        NodeView before = seat.before;
        if (view == before) {
            return;
        }
        seat.before = view;
        if (seat.seen != node) {
            seat.seen = node;
            seat.id = node.id();
            invariants.onRun(node.id(), network.incarnation(seat.host.address()), seat.host.disk(), LOG, view);
            watch(host, seat, process, node);
        }
        if (view.role() == RoleName.LEADER && invariants.onLeader(node.id(), view.term())) {
            elections++;
            note("host " + host + ": leads in term " + view.term());
        }
        if (before != null
                && (view.term() < before.term()
                        || view.commit() < before.commit()
                        || view.applied() < before.applied())) {
            fail(Invariant.NEVER_BACK, "member " + host + " went back from " + before + " to " + view);
        }
        if (view.role() == RoleName.LEADER && (before == null || view.commit() > before.commit())) {
            invariants.onCommit(node.id(), view.term(), view.commit(), view.configuration());
        }
    }

    /** Asks a member again and again how much it has under way. */
    private void watch(int host, Seat seat, SimProcess process, RaftNode node) {
        process.after(WATCH_NANOS, () -> {
            if (node.hasStopped() || seat.seen != node) {
                return;
            }
            // Equal states on disk have unequal files.
            if (!seat.damaged && diskMachines == null) {
                invariants.onSnapshots(node.id(), seat.host.disk(), SNAPSHOTS, seat.snapshots);
            }
            boolean[] answered = {false};
            node.status(seat.host.clock().nanoTime() + WATCH_NANOS, new Reply<>() {
                @Override
                public void done(NodeStatus status) {
                    answered[0] = true;
                    if (status.openRequestBytes() > MOST_PENDING_BYTES
                            || status.outstandingWrites() > MOST_OUTSTANDING_WRITES) {
                        fail(Invariant.BOUNDED, "member " + host + " has too much under way: " + status);
                    }
                }

                @Override
                public void failed(Failure failure) {
                    answered[0] = true;
                }
            });
            process.afterUnpaused(2 * WATCH_NANOS, () -> {
                if (!answered[0] && !node.hasStopped()) {
                    fail(Invariant.EVERY_REQUEST_ENDS, "member " + host + " does not answer what its status is");
                }
            });
            watch(host, seat, process, node);
        });
    }

    /** Says that a host's disk was damaged, or that it is sound again. */
    void setDamaged(int host, boolean damaged) {
        seat(host).damaged = damaged;
        seat(host).snapshots.clear();
    }

    /** How many processes have begun so far. */
    long starts() {
        return seats.stream().mapToLong(seat -> seat.run).sum();
    }

    /** What is done with a host's disk while no member runs there. */
    interface Maintenance {
        void run(World world) throws IOException, StartException, StorageException;
    }

    /** Does something with a host's disk, on which no member may run. */
    void maintain(int host, Maintenance work) throws IOException, StartException, StorageException {
        Host machine = seat(host).host;
        try {
            work.run(boot(machine).world());
        } finally {
            machine.kill();
        }
    }

    /**
     * Puts a copy of a member's disk into a host, whose own is gone then. What the member with that id promised is not
     * expected of the copy.
     */
    void putCopy(int host, SimDisk copy, long id) {
        seat(host).host.replaceDisk(copy);
        setDamaged(host, true);
        invariants.onCopy(id);
    }

    Invariants invariants() {
        return invariants;
    }

    /** Notes that something does not hold which is found by others. */
    void violated(Invariant invariant, String text) {
        fail(invariant, text);
    }
}
