package dev.coracle.junit;

import dev.coracle.Codec;
import dev.coracle.DiskStateMachine;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftException;
import dev.coracle.StateMachine;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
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
 * Gives a test a cluster of three members that replicate its state machine. The members run in the process of the test,
 * keep everything in memory, and listen on free ports of the loopback interface. Members with a {@link DiskStateMachine} get
 * temporary data directories instead, which are removed afterwards.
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
 * <p>An instance field gives each test a cluster of its own. A static field gives all tests of the class the same one.
 *
 * @param <C> the commands
 * @param <R> the results
 * @param <S> the state machine
 */
public final class RaftClusterExtension<C, R extends @Nullable Object, S extends StateMachine<C, R>>
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
    static final int SIZE = 3;

    static final Duration TICK_INTERVAL = Duration.ofMillis(40);

    /** Segments of the log are allocated in advance, and a test fills few. */
    static final int SEGMENT_BYTES = 1 << 20;

    /** Enough for a request on a busy machine. */
    static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);

    private final Supplier<? extends S> machines;
    private final Codec<C> commands;
    private final Codec<R> results;
    private final List<Raft<C, R, S>> members = new CopyOnWriteArrayList<>();
    private final TemporaryDirectory files = new TemporaryDirectory();
    private final Calendar calendar = new Calendar();
    private Consumer<? super RaftBuilder<C, R, S>> settings = builder -> {};

    /** How many classes and tests that use the cluster have begun and not ended; it runs while there is one. */
    private int users;

    private RaftClusterExtension(Supplier<? extends S> machines, Codec<C> commands, Codec<R> results) {
        this.machines = Objects.requireNonNull(machines, "machines");
        this.commands = Objects.requireNonNull(commands, "commands");
        this.results = Objects.requireNonNull(results, "results");
    }

    /**
     * A cluster for the test that registers it.
     *
     * @param machines makes a new state machine for each member that starts
     */
    public static <C, R extends @Nullable Object, S extends StateMachine<C, R>> RaftClusterExtension<C, R, S> of(
            Supplier<? extends S> machines, Codec<C> commands, Codec<R> results) {
        return new RaftClusterExtension<>(machines, commands, results);
    }

    /**
     * Adds settings for every member that starts from now on. Without any, elections take less than a second, and a request
     * has 20 seconds, which a busy machine may need.
     */
    public RaftClusterExtension<C, R, S> with(Consumer<? super RaftBuilder<C, R, S>> more) {
        Consumer<? super RaftBuilder<C, R, S>> before = settings;
        settings = builder -> {
            before.accept(builder);
            more.accept(builder);
        };
        return this;
    }

    /** The members that run, in the order of their starts. */
    public List<Raft<C, R, S>> members() {
        return List.copyOf(members);
    }

    /**
     * A member that runs. It takes any request, whether it leads or not.
     *
     * @throws IllegalStateException if no member runs
     */
    public Raft<C, R, S> any() {
        return members.stream()
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(
                        "no member runs: the test has stopped all of them, or has not begun"));
    }

    /**
     * The member that leads. Waits until there is one.
     *
     * @throws RaftException if no member leads within the time of a request, for want of a majority for example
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

    /** Stops a member and waits until it is down. A leader hands leadership over before. */
    public void stop(Raft<C, R, S> member) {
        members.remove(member);
        member.close();
    }

    /**
     * Starts a member in the place of one that was stopped. A member here has lost everything when it stops, so the new
     * one has another id and gets the state from the others, of which a majority must run.
     *
     * @param stopped the member whose place is taken
     * @return the new member
     * @throws IllegalArgumentException if {@code stopped} still runs
     */
    public Raft<C, R, S> startAgain(Raft<C, R, S> stopped) throws Exception {
        if (members.contains(stopped)) {
            throw new IllegalArgumentException("node " + Long.toUnsignedString(stopped.id())
                    + " runs: stop it before another one takes its place");
        }
        return start(builder -> builder.join(any().raftAddress()).replaces(stopped.id()));
    }

    /**
     * Waits until every running member has applied every command that was acknowledged before the call.
     *
     * @throws RaftException if a member has not done so within the time of a request
     */
    public void awaitSameState() {
        members.forEach(RaftClusterExtension::awaitAcknowledged);
    }

    /** Sets the members' calendar forward, and returns when the timers that are then due have fired. Keys expire by it too. */
    public void advanceTime(Duration duration) {
        calendar.advance(duration, List.of(any()));
    }

    /**
     * Asserts that the snapshot after each of these commands is complete, is not affected by later commands, and replaces
     * the state of the machine that restores it. Uses new machines, and leaves the cluster as it is. Of a {@link
     * DiskStateMachine} it checks the checkpoints. Effects are discarded, so no timer fires.
     *
     * @param state returns a machine's whole state, as a value with {@code equals}; it need not be a copy
     * @param script a few commands that add, change and remove every part of the state; the n-th is applied with index n,
     *     and the time n seconds after the epoch
     * @throws AssertionError that names the mistake and shows both states
     * @throws IllegalArgumentException if no command changes the state
     */
    public void assertSnapshots(Function<? super S, ?> state, List<? extends C> script) {
        new SnapshotCheck<C, R, S>(machines, commands, state, script).run();
    }

    /** A linearizable read is answered when its member has applied all that was acknowledged before. */
    static void awaitAcknowledged(Raft<?, ?, ?> member) {
        try {
            member.read(state -> true).join();
        } catch (CompletionException e) {
            throw RaftException.of(e);
        }
    }

    private Raft<C, R, S> start(Consumer<RaftBuilder<C, R, S>> mode) throws Exception {
        S machine = machines.get();
        RaftBuilder<C, R, S> builder = Raft.builder(machine, commands, results)
                .raftAddress("127.0.0.1:0")
                .tickInterval(TICK_INTERVAL)
                .requestTimeout(REQUEST_TIMEOUT);
        if (machine instanceof DiskStateMachine) {
            builder.dataDirectory(files.newName()).segmentBytes(SEGMENT_BYTES);
        } else {
            builder.inMemory();
        }
        mode.accept(builder);
        settings.accept(builder);
        Raft<C, R, S> started = builder.start(calendar.newWorld());
        members.add(started);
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
