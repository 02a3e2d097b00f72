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
import dev.coracle.node.text.Phrase;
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
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Gives a test three hosts, to which it may {@linkplain #addHost add} more. The hosts run in the process of the test and listen on free
 * ports of the loopback interface. Their data directories are temporary, and are removed afterwards.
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
 * <p>An instance field gives each test hosts of its own. A static field gives all tests of the class the same ones.
 */
public final class RaftHostExtension
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
    private final List<RaftHost> hosts = new CopyOnWriteArrayList<>();
    private final Calendar calendar = new Calendar();
    private final Map<Long, Path> directories = new ConcurrentHashMap<>();
    private final TemporaryDirectory files = new TemporaryDirectory();
    private volatile Consumer<RaftHostBuilder> settings;

    /** How many classes and tests that use the hosts have begun and not ended; they run while there is one. */
    private int users;

    private RaftHostExtension(Consumer<RaftHostBuilder> settings) {
        this.settings = settings;
    }

    /**
     * Hosts for the test that registers them. By default elections take less than a second, and a request has 20 seconds,
     * which a busy machine may need.
     *
     * @param groups declares the groups on the builder of each host that starts, and may change its settings
     */
    public static RaftHostExtension of(Consumer<? super RaftHostBuilder> groups) {
        return new RaftHostExtension(Objects.requireNonNull(groups, "groups")::accept);
    }

    /** Adds groups or settings for every host that starts from now on. */
    public synchronized RaftHostExtension with(Consumer<? super RaftHostBuilder> more) {
        settings = settings.andThen(more);
        return this;
    }

    /** The hosts that run, in the order of their starts. */
    public List<RaftHost> hosts() {
        return List.copyOf(hosts);
    }

    /**
     * A host that runs. It takes any request, whether it leads the group or not.
     *
     * @throws IllegalStateException if no host runs
     */
    public RaftHost any() {
        return hosts.stream()
                .findFirst()
                .orElseThrow(() ->
                        new IllegalStateException("no host runs: the test has stopped all of them, or has not begun"));
    }

    /**
     * The host that leads a group or a shard. Waits until there is one.
     *
     * @throws RaftException if no host leads within the time of a request, for want of a majority for example
     * @throws IllegalStateException if no replica of the group runs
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
     * Waits until every running replica of a group or a shard has applied every command that was acknowledged before the call.
     *
     * @throws RaftException if a replica has not done so within the time of a request
     * @throws IllegalStateException if no replica of the group runs
     */
    public void awaitSameState(String group, GroupType<?, ?, ?> type) {
        List<Raft<?, ?, ?>> replicas = new ArrayList<>();
        // A host may not have heard of a group that was just created.
        hosts.stream()
                .filter(host -> host.groups().containsKey(group)
                        || hosts.stream().noneMatch(other -> other.groups().containsKey(group)))
                .forEach(host -> host.replica(group, type).ifPresent(replicas::add));
        if (replicas.isEmpty()) {
            throw new IllegalStateException("group: no replica of " + group + " runs; RaftHost.status tells why");
        }
        replicas.forEach(RaftClusterExtension::awaitAcknowledged);
    }

    /** Sets the hosts' calendar forward, and returns when the timers that are then due in any group have fired. */
    public void advanceTime(Duration duration) {
        Map<String, Raft<?, ?, ?>> replicas = new TreeMap<>();
        hosts.forEach(host -> host.replicas().forEach(replicas::putIfAbsent));
        calendar.advance(duration, List.copyOf(replicas.values()));
    }

    /** Lets a further host join, and waits until it has its share of the groups with a number of {@link GroupType#replicas}. */
    public RaftHost addHost() throws Exception {
        RaftHost added = start(files.newName(), builder -> builder.join(any().raftAddress()));
        awaitLeaders(added);
        awaitMoves();
        return added;
    }

    /**
     * Waits until no replica is being moved, and no move is planned.
     *
     * @throws IllegalStateException if that takes longer than a request may
     */
    public void awaitMoves() throws InterruptedException {
        long deadlineNanos = System.nanoTime() + RaftClusterExtension.REQUEST_TIMEOUT.toNanos();
        while (true) {
            PlacementStatus status = any().placement().join();
            if (status.moving().isEmpty()
                    && status.planned().isEmpty()
                    && status.hosts().stream()
                                    .filter(host -> !Phrase.HOST_SILENT.isIn(host.problem()))
                                    .count()
                            >= hosts.size()) {
                return;
            } else if (System.nanoTime() - deadlineNanos > 0) {
                throw new IllegalStateException("the moves have not ended in time: " + status);
            }
            Thread.sleep(RaftClusterExtension.TICK_INTERVAL.toMillis());
        }
    }

    /** Stops a host and waits until it is down. It hands its leaderships over before. */
    public void stop(RaftHost host) {
        hosts.remove(host);
        host.close();
    }

    /**
     * Starts a stopped host again, with its id, its address and its files, and with new state machines. Does not wait for leaders.
     *
     * @return the new host
     * @throws IllegalArgumentException if that host still runs, or is none of this extension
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
     * Checks the snapshots of a type's machines, as {@link RaftClusterExtension#assertSnapshots}. It needs no hosts.
     *
     * @param group the name for which the type creates the machines
     */
    public static <C, R extends @Nullable Object, S extends StateMachine<C, R>> void assertSnapshots(
            String group, GroupType<C, R, S> type, Function<? super S, ?> state, List<? extends C> script) {
        Codec<C> commands = type.recipient(type.name()).commands();
        new SnapshotCheck<C, R, S>(() -> type.newMachine(group), commands, state, script).run();
    }

    private RaftHost start(Path directory, Consumer<RaftHostBuilder> mode) throws Exception {
        RaftHostBuilder builder = RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(RaftClusterExtension.SEGMENT_BYTES)
                .tickInterval(RaftClusterExtension.TICK_INTERVAL)
                .requestTimeout(RaftClusterExtension.REQUEST_TIMEOUT);
        mode.andThen(settings).accept(builder);
        RaftHost started = builder.start(calendar.newWorld());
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
