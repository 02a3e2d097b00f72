package dev.coracle.junit;

import dev.coracle.Codec;
import dev.coracle.GroupStatus;
import dev.coracle.GroupType;
import dev.coracle.PlacementStatus;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StateMachine;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.node.text.PhraseMatcher;
import dev.coracle.node.text.Reason;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that runs a cluster of three hosts, to which a test can {@linkplain #addHost add} more. The hosts
 * run in the test's JVM, listen on free loopback ports, and use temporary directories that are deleted afterward.
 *
 * <pre>{@code
 * class CartsTest {
 *     @RegisterExtension
 *     final RaftHostExtension hosts = RaftHostExtension.of(host -> host.shards("carts", COUNTER, 4));
 *
 *     @Test
 *     void survivesAHost() {
 *         hosts.any().shards("carts", COUNTER).of("alice").propose(40L).join();
 *         hosts.stop(hosts.any());
 *         assertEquals(42L, hosts.any().shards("carts", COUNTER).of("alice").propose(2L).join());
 *     }
 * }
 * }</pre>
 *
 * <p>In an instance field, the extension starts new hosts for each test. In a static field, all tests of the class
 * share the same hosts.
 */
public final class RaftHostExtension
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
    private final List<RaftHost> hosts = new CopyOnWriteArrayList<>();
    private final AdjustableWallClock calendar = new AdjustableWallClock();
    private final Map<Long, Path> directories = new ConcurrentHashMap<>();
    private final TemporaryDirectory files = new TemporaryDirectory();
    private volatile BiConsumer<RaftHostBuilder, Path> settings;

    /**
     * The number of test classes and test methods that are currently using this extension. The hosts run while this
     * count is positive.
     */
    private int users;

    private RaftHostExtension(BiConsumer<RaftHostBuilder, Path> settings) {
        this.settings = settings;
    }

    /**
     * Creates an extension that runs three hosts with the given groups. By default, elections take less than a second,
     * and the request timeout is 20 seconds to allow for a heavily loaded machine.
     *
     * @param groups declares the groups on each host's builder, and may change other settings
     */
    public static RaftHostExtension of(Consumer<? super RaftHostBuilder> groups) {
        Objects.requireNonNull(groups, "groups");
        return new RaftHostExtension((builder, directory) -> groups.accept(builder));
    }

    /**
     * Creates an extension like {@link #of}, for state machines that keep their state in files. Each host has a
     * directory for those files, which keeps its contents when the host stops and {@linkplain #startAgain starts again}.
     *
     * @param groups declares the groups on each host's builder, and receives that host's directory
     */
    public static RaftHostExtension withFiles(BiConsumer<? super RaftHostBuilder, Path> groups) {
        return new RaftHostExtension(Objects.requireNonNull(groups, "groups")::accept);
    }

    /**
     * Adds a customizer that declares more groups or changes settings for every host that starts from now on.
     *
     * @return this extension
     */
    public synchronized RaftHostExtension with(Consumer<? super RaftHostBuilder> more) {
        settings = settings.andThen((builder, directory) -> more.accept(builder));
        return this;
    }

    /** Returns the running hosts, in the order in which they were started. */
    public List<RaftHost> hosts() {
        return List.copyOf(hosts);
    }

    /**
     * Returns one of the running hosts. It accepts requests for any group, whether or not it leads that group.
     *
     * @throws IllegalStateException if no host is running
     */
    public RaftHost any() {
        return hosts.stream()
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(
                        "no host is running: the test has stopped all of them, or has not started"));
    }

    /**
     * Returns the host that leads the given group or shard, waiting for an election if necessary.
     *
     * @throws RaftException if there is no leader within the request timeout, for example because no majority is
     *     running
     * @throws IllegalStateException if no replica of the group is running
     */
    public RaftHost leader(String group, GroupType<?, ?, ?> type) {
        while (true) {
            awaitSameState(group, type);
            Optional<RaftHost> found = hosts.stream()
                    .filter(host -> host.status(group).map(GroupStatus::leader).orElse(0L) == host.id())
                    .findFirst();
            if (found.isPresent()) {
                return found.get();
            }
        }
    }

    /**
     * Blocks until every running replica of the given group or shard has applied all commands that were acknowledged
     * before this call.
     *
     * @throws RaftException if a replica does not catch up within the request timeout
     * @throws IllegalStateException if no replica of the group is running
     */
    public void awaitSameState(String group, GroupType<?, ?, ?> type) {
        List<Raft<?, ?, ?>> replicas = new ArrayList<>();
        // Skip hosts that do not know the group yet, which is possible right after its creation. If no host knows the
        // group, skip none, so that replica() throws its usual exception.
        hosts.stream()
                .filter(host -> host.groups().containsKey(group)
                        || hosts.stream().noneMatch(other -> other.groups().containsKey(group)))
                .forEach(host -> host.replica(group, type).ifPresent(replicas::add));
        if (replicas.isEmpty()) {
            throw new IllegalStateException("group: no replica of " + group + " is running; RaftHost.status shows why");
        }
        replicas.forEach(RaftClusterExtension::awaitAcknowledged);
    }

    /** Advances the hosts' wall clock, and blocks until all timers that become due in any group have fired. */
    public void advanceTime(Duration duration) {
        Map<String, Raft<?, ?, ?>> replicas = new TreeMap<>();
        hosts.forEach(host -> host.replicas().forEach(replicas::putIfAbsent));
        calendar.advance(duration, List.copyOf(replicas.values()));
    }

    /**
     * Starts an additional host, and blocks until it has joined the cluster and the replicas have been rebalanced.
     * Rebalancing applies to groups whose type sets {@link GroupType#replicas}.
     *
     * @return the new host
     */
    public RaftHost addHost() throws Exception {
        RaftHost added = start(files.newName(), builder -> builder.join(any().raftAddress()));
        awaitLeaders(added);
        awaitMoves();
        return added;
    }

    /**
     * Blocks until no replica is being moved between hosts, and no move is planned.
     *
     * @throws IllegalStateException if that takes longer than the request timeout
     */
    public void awaitMoves() throws InterruptedException {
        long deadlineNanos = System.nanoTime() + RaftClusterExtension.REQUEST_TIMEOUT.toNanos();
        while (true) {
            PlacementStatus status = any().placement().join();
            if (status.moving().isEmpty()
                    && status.planned().isEmpty()
                    && status.hosts().stream()
                                    .filter(host -> PhraseMatcher.ofUnreadiness(host.problem()) != Reason.HOST_SILENT)
                                    .count()
                            >= hosts.size()) {
                return;
            } else if (System.nanoTime() - deadlineNanos > 0) {
                throw new IllegalStateException("the moves have not completed in time: " + status);
            }
            Thread.sleep(RaftClusterExtension.TICK_INTERVAL.toMillis());
        }
    }

    /** Stops the given host, and blocks until it is down. The host transfers the leadership of its groups first. */
    public void stop(RaftHost host) {
        hosts.remove(host);
        host.close();
    }

    /**
     * Restarts a stopped host with the same ID, address and data directory, and with new state machines. Does not wait
     * for leaders to be elected.
     *
     * @return the restarted host
     * @throws IllegalArgumentException if the host is still running, or was not started by this extension
     */
    public RaftHost startAgain(RaftHost stopped) throws Exception {
        Path directory = directories.get(stopped.id());
        if (directory == null || hosts.stream().anyMatch(host -> host.id() == stopped.id())) {
            throw new IllegalArgumentException(
                    "host " + stopped.id() + " must be one that this extension has stopped; call stop first");
        }
        return start(directory, builder -> builder.raftAddress(stopped.raftAddress()));
    }

    /**
     * Asserts that the snapshot code of a group type's state machine is correct, as described for
     * {@link RaftClusterExtension#assertSnapshots}. No hosts need to be running.
     *
     * @param group the group name with which the state machines are created
     */
    public static <C, R extends @Nullable Object, S extends StateMachine<C, R>> void assertSnapshots(
            String group, GroupType<C, R, S> type, Function<? super S, ?> state, List<? extends C> script) {
        Codec<C> commands = type.recipient(type.name()).commands();
        new SnapshotRoundTripCheck<C, R, S>(() -> type.newMachine(group), commands, state, script).run();
    }

    private RaftHost start(Path directory, Consumer<RaftHostBuilder> mode) throws Exception {
        RaftHostBuilder builder = RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(RaftClusterExtension.SEGMENT_BYTES)
                .tickInterval(RaftClusterExtension.TICK_INTERVAL)
                .requestTimeout(RaftClusterExtension.REQUEST_TIMEOUT);
        mode.accept(builder);
        settings.accept(builder, Files.createDirectories(Path.of(directory + "-state")));
        RaftHost started = FrameworkAccess.get().start(builder, calendar.newWorld());
        hosts.add(started);
        directories.put(started.id(), directory);
        return started;
    }

    private synchronized void begin() throws Exception {
        if (users++ == 0) {
            awaitLeaders(start(files.newName(), RaftHostBuilder::bootstrap));
            while (hosts.size() < RaftClusterExtension.SIZE) {
                var unused = addHost();
            }
        }
    }

    private static void awaitLeaders(RaftHost host) {
        try {
            host.awaitLeaders(RaftClusterExtension.REQUEST_TIMEOUT).join();
        } catch (CompletionException e) {
            throw RaftException.of(e);
        }
    }

    private synchronized void end() {
        if (--users == 0) {
            hosts.forEach(this::stop);
            directories.clear();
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
