package dev.coracle.junit;

import dev.coracle.Codec;
import dev.coracle.DiskStateMachine;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftException;
import dev.coracle.StateMachine;
import dev.coracle.internal.access.FrameworkAccess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that runs a three-member cluster with the test's state machine. The members run in the test's JVM,
 * keep their data in memory, and listen on free loopback ports. Members with a {@link DiskStateMachine} or
 * {@linkplain #withFiles with files} use temporary directories instead, which are deleted afterward.
 *
 * <pre>{@code
 * class CounterTest {
 *     @RegisterExtension
 *     final RaftClusterExtension<Long, Long, Counter> cluster =
 *             RaftClusterExtension.of(Counter::new, Codec.int64(), Codec.int64());
 *
 *     @Test
 *     void survivesItsLeader() {
 *         cluster.any().propose(40L).join();
 *         cluster.stop(cluster.leader());
 *         assertEquals(42L, cluster.any().propose(2L).join());
 *     }
 * }
 * }</pre>
 *
 * <p>In an instance field, the extension starts a new cluster for each test. In a static field, all tests of the class
 * share one cluster.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results
 * @param <S> the type of the state machine
 */
public final class RaftClusterExtension<C, R extends @Nullable Object, S extends StateMachine<C, R>>
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
    static final int SIZE = 3;

    static final Duration TICK_INTERVAL = Duration.ofMillis(40);

    /**
     * The size of a log segment file in tests. It is small because segment files are preallocated, and tests write
     * little data.
     */
    static final int SEGMENT_BYTES = 1 << 20;

    /** A request timeout that is long enough for a heavily loaded machine. */
    static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);

    /** A running or stopped member's data directory, and its state machine with the directory of its files. */
    private record MemberFiles(Path data, Path state, StateMachine<?, ?> machine) {}

    /** Creates a state machine. The argument is the directory for its files. */
    private final Function<Path, ? extends S> machines;

    private final boolean keepsFiles;
    private final Map<Long, MemberFiles> kept = new ConcurrentHashMap<>();
    private final Codec<C> commands;
    private final Codec<R> results;
    private final List<Raft<C, R, S>> members = new CopyOnWriteArrayList<>();
    private final TemporaryDirectory files = new TemporaryDirectory();
    private final AdjustableWallClock calendar = new AdjustableWallClock();
    private Consumer<? super RaftBuilder<C, R, S>> settings = builder -> {};

    /** The number of running test classes and methods that use the cluster. The cluster runs while this is positive. */
    private int users;

    private RaftClusterExtension(
            Function<Path, ? extends S> machines, boolean keepsFiles, Codec<C> commands, Codec<R> results) {
        this.machines = machines;
        this.keepsFiles = keepsFiles;
        this.commands = Objects.requireNonNull(commands, "commands");
        this.results = Objects.requireNonNull(results, "results");
    }

    /**
     * Creates an extension that runs a cluster with the given state machine and codecs. Register it with
     * {@code @RegisterExtension}.
     *
     * @param machines creates a new state machine for each member that starts
     */
    public static <C, R extends @Nullable Object, S extends StateMachine<C, R>> RaftClusterExtension<C, R, S> of(
            Supplier<? extends S> machines, Codec<C> commands, Codec<R> results) {
        Objects.requireNonNull(machines, "machines");
        return new RaftClusterExtension<>(directory -> machines.get(), false, commands, results);
    }

    /**
     * Creates an extension for a state machine that keeps its state in files, such as an SQLite database. Each member
     * has a data directory, and a second directory for its state machine. Both keep their contents when the member
     * stops, and {@link #startAgain} restarts the member with them. A member takes no snapshot when it stops, so it
     * recovers as it would after a crash.
     *
     * @param machines creates a state machine in the given directory, each time that a member starts. If the state
     *     machine is {@link AutoCloseable}, {@link #stop} closes it
     */
    public static <C, R extends @Nullable Object, S extends StateMachine<C, R>> RaftClusterExtension<C, R, S> withFiles(
            Function<Path, ? extends S> machines, Codec<C> commands, Codec<R> results) {
        return new RaftClusterExtension<>(Objects.requireNonNull(machines, "machines"), true, commands, results);
    }

    /**
     * Adds a customizer for the builder of every member that starts from now on. The customizer can override this
     * extension's defaults, which are sub-second elections and a request timeout of 20 seconds.
     *
     * @return this extension
     */
    public RaftClusterExtension<C, R, S> with(Consumer<? super RaftBuilder<C, R, S>> more) {
        Consumer<? super RaftBuilder<C, R, S>> before = settings;
        settings = builder -> {
            before.accept(builder);
            more.accept(builder);
        };
        return this;
    }

    /** Returns the running members, in the order in which they were started. */
    public List<Raft<C, R, S>> members() {
        return List.copyOf(members);
    }

    /**
     * Returns one of the running members. It accepts every request, whether or not it is the leader.
     *
     * @throws IllegalStateException if no member is running
     */
    public Raft<C, R, S> any() {
        return members.stream()
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(
                        "no member is running: the test has stopped all of them, or has not started"));
    }

    /**
     * Returns the current leader, waiting for one to be elected if necessary.
     *
     * @throws RaftException if there is no leader within the request timeout, for example because no majority is
     *     running
     */
    public Raft<C, R, S> leader() {
        while (true) {
            Raft<C, R, S> asked = any();
            awaitAcknowledged(asked);
            long leader = asked.leader().map(Member::id).orElse(0L);
            Optional<Raft<C, R, S>> found =
                    members.stream().filter(member -> member.id() == leader).findFirst();
            if (found.isPresent()) {
                return found.get();
            }
        }
    }

    /** Stops the given member, and blocks until it is down. A leader transfers its leadership first. */
    public void stop(Raft<C, R, S> member) {
        MemberFiles own = members.remove(member) ? kept.get(member.id()) : null;
        member.close();
        if (own != null) {
            close(own.machine);
        }
    }

    private static void close(StateMachine<?, ?> machine) {
        if (machine instanceof AutoCloseable open && !(machine instanceof DiskStateMachine)) {
            try {
                open.close();
            } catch (Exception e) {
                throw new IllegalStateException("closing the state machine failed", e);
            }
        }
    }

    /**
     * Starts a new member to replace a stopped one. A stopped member has lost all its data, so the replacement has a
     * new ID and receives the state from the others. A majority of the members must be running.
     *
     * <p>A member {@linkplain #withFiles with files} is restarted instead, with its ID, address and directories.
     *
     * @param stopped the member to replace
     * @return the new member
     * @throws IllegalArgumentException if {@code stopped} is still running
     */
    public Raft<C, R, S> startAgain(Raft<C, R, S> stopped) throws Exception {
        if (members.stream().anyMatch(member -> member.id() == stopped.id())) {
            throw new IllegalArgumentException("member " + Long.toUnsignedString(stopped.id())
                    + " is still running: stop it before another one takes its place");
        }
        MemberFiles own = kept.get(stopped.id());
        return own == null
                ? start(builder -> builder.join(any().raftAddress()).replaces(stopped.id()))
                : start(own.data, own.state, builder -> builder.raftAddress(stopped.raftAddress()));
    }

    /**
     * Blocks until every running member has applied all commands that were acknowledged before this call.
     *
     * @throws RaftException if a member does not catch up within the request timeout
     */
    public void awaitSameState() {
        members.forEach(RaftClusterExtension::awaitAcknowledged);
    }

    /**
     * Advances the members' wall clock, and blocks until all timers that become due have fired. Idempotency keys whose
     * retention time has passed also expire.
     */
    public void advanceTime(Duration duration) {
        calendar.advance(duration, List.of(any()));
    }

    /**
     * Asserts that the state machine's snapshot code is correct. This method applies the commands in {@code script} one
     * by one, and takes a snapshot after each. Every snapshot must be complete, must be unaffected by later commands,
     * and must replace the existing state when it is restored. For a {@link DiskStateMachine}, the checkpoints are
     * checked instead. An {@link dev.coracle.InPlaceStateMachine} must also keep its state when it is closed and reopened.
     *
     * <p>The check uses new state machine instances, and does not touch the cluster. Events, messages and timers are
     * discarded, so no timer fires.
     *
     * @param state returns a state machine's whole state as a value that implements {@code equals}; it need not be a
     *     copy
     * @param script a few commands that add, change and remove every part of the state. The n-th command is applied
     *     with index n and a timestamp of n seconds after the epoch
     * @throws AssertionError if a check fails; the message names the mistake and shows the expected and the actual
     *     state
     * @throws IllegalArgumentException if no command changes the state
     */
    public void assertSnapshots(Function<? super S, ?> state, List<? extends C> script) {
        List<S> created = new ArrayList<>();
        try (TemporaryDirectory scratch = new TemporaryDirectory()) {
            Supplier<S> fresh = () -> {
                S machine = machines.apply(scratch.newDirectory());
                created.add(machine);
                return machine;
            };
            try {
                new SnapshotRoundTripCheck<C, R, S>(fresh, commands, state, script).run();
            } finally {
                if (keepsFiles) {
                    created.forEach(RaftClusterExtension::close);
                }
            }
        }
    }

    /** Waits until the member has applied all acknowledged commands, by running a linearizable read on it. */
    static void awaitAcknowledged(Raft<?, ?, ?> member) {
        try {
            member.read(state -> true).join();
        } catch (CompletionException e) {
            throw RaftException.of(e);
        }
    }

    private Raft<C, R, S> start(Consumer<RaftBuilder<C, R, S>> mode) throws Exception {
        return start(files.newName(), files.newDirectory(), mode);
    }

    private Raft<C, R, S> start(Path data, Path state, Consumer<RaftBuilder<C, R, S>> mode) throws Exception {
        S machine = machines.apply(state);
        RaftBuilder<C, R, S> builder = Raft.builder(machine, commands, results)
                .raftAddress("127.0.0.1:0")
                .tickInterval(TICK_INTERVAL)
                .requestTimeout(REQUEST_TIMEOUT);
        if (keepsFiles || machine instanceof DiskStateMachine) {
            builder.dataDirectory(data).segmentBytes(SEGMENT_BYTES);
        } else {
            builder.inMemory();
        }
        mode.accept(builder);
        settings.accept(builder);
        Raft<C, R, S> started = FrameworkAccess.get().start(builder, calendar.newWorld());
        members.add(started);
        if (keepsFiles) {
            kept.put(started.id(), new MemberFiles(data, state, machine));
        }
        return started;
    }

    private synchronized void begin() throws Exception {
        if (users++ == 0) {
            start(RaftBuilder::bootstrap);
            while (members.size() < SIZE) {
                start(builder -> builder.join(any().raftAddress()));
            }
        }
    }

    private synchronized void end() {
        if (--users == 0) {
            members.forEach(this::stop);
            kept.clear();
            files.close();
        }
    }

    @Override
    public void beforeAll(ExtensionContext context) throws Exception {
        begin();
    }

    @Override
    public void beforeEach(ExtensionContext context) throws Exception {
        begin();
    }

    @Override
    public void afterEach(ExtensionContext context) {
        end();
    }

    @Override
    public void afterAll(ExtensionContext context) {
        end();
    }
}
