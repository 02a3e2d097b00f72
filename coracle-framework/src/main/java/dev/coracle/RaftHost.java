package dev.coracle;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One process's replicas of many groups, on one port, one log and a few threads. Each group has its own leader and state machine,
 * and a replica on every host. Nothing is atomic across groups. All methods may be called by any thread.
 *
 * <pre>{@code
 * try (RaftHost host = RaftHost.builder()
 *         .raftAddress("127.0.0.1:60061")
 *         .dataDirectory(Path.of("data"))
 *         .shards("carts", COUNTER, 64)
 *         .start()) {
 *     long items = host.shards("carts", COUNTER).of("alice").propose(1L).join();
 * }
 * }</pre>
 *
 * <p>A state machine that fails stops its own replica only. A failure of the shared log stops the host. {@link
 * StateMachine#apply} may not wait for a request to any group of its host: that throws {@link IllegalStateException}.
 */
public final class RaftHost implements AutoCloseable {
    RaftHost() {}

    /** Begins to configure a host. */
    public static RaftHostBuilder builder() {
        return new RaftHostBuilder();
    }

    /**
     * A client of one group, which may be a shard. It uses this host's replica while that runs, and other hosts otherwise. It
     * ends with the host; closing it has no effect.
     *
     * @throws IllegalArgumentException if this host has not declared the group with this type
     */
    public <C, R extends @Nullable Object> RaftClient<C, R> client(String name, GroupType<C, R, ?> type) {
        throw new UnsupportedOperationException();
    }

    /**
     * The {@linkplain #client clients} of a set of shards.
     *
     * @throws IllegalArgumentException if this host has not declared these shards with this type
     */
    public <C, R extends @Nullable Object> Shards<C, R> shards(String name, GroupType<C, R, ?> type) {
        throw new UnsupportedOperationException();
    }

    /**
     * This host's replica of a group, for local reads, snapshots and leadership; empty unless it runs. It refuses {@link
     * Raft#leave}, {@link Raft#remove} and {@link Raft#change}. {@link Raft#close} stops it until {@link #restart}.
     *
     * @throws IllegalArgumentException if this host has not declared the group with this type
     */
    public <C, R extends @Nullable Object, S extends StateMachine<C, R>> Optional<Raft<C, R, S>> replica(
            String name, GroupType<C, R, S> type) {
        throw new UnsupportedOperationException();
    }

    /**
     * Starts a stopped replica again, with a new state machine; done when it has restored its snapshot. Nothing is done if it
     * runs. Fails with a {@link RaftException} that has the reason if the replica cannot start.
     *
     * @throws IllegalArgumentException if this host has not declared the group
     */
    public CompletableFuture<@Nullable Void> restart(String name) {
        throw new UnsupportedOperationException();
    }

    /** Completes once every declared group whose replica has not stopped has a leader, or fails after the timeout. */
    public CompletableFuture<@Nullable Void> awaitLeaders(Duration timeout) {
        throw new UnsupportedOperationException();
    }

    /** What this host knows about itself and all groups. Does not wait. */
    public HostStatus status() {
        throw new UnsupportedOperationException();
    }

    /** What this host knows about one group; empty if it is neither declared nor recorded. Does not wait. */
    public Optional<GroupStatus> status(String name) {
        throw new UnsupportedOperationException();
    }

    /** The status of this host as a member of the cluster of hosts: readiness, warnings, disk and heap. */
    public CompletableFuture<RaftStatus> memberStatus() {
        throw new UnsupportedOperationException();
    }

    /** Hands over the leaderships that this host has beyond its share; gives how many it handed over. */
    public CompletableFuture<Integer> balanceLeaders() {
        throw new UnsupportedOperationException();
    }

    /** This host's id. */
    public long id() {
        throw new UnsupportedOperationException();
    }

    /** The address that the other hosts use, with the port that was bound. */
    public String raftAddress() {
        throw new UnsupportedOperationException();
    }

    /** The hosts, ascending by id, as of the last configuration that this host has applied. */
    public List<Member> members() {
        throw new UnsupportedOperationException();
    }

    /** The cluster's name. */
    public String clusterName() {
        throw new UnsupportedOperationException();
    }

    /** The id of the cluster of hosts. Each group has another one. */
    public long clusterId() {
        throw new UnsupportedOperationException();
    }

    /** Leaves all groups and then the cluster for good, and stops, as {@link Raft#leave}. */
    public CompletableFuture<@Nullable Void> leave() {
        throw new UnsupportedOperationException();
    }

    /** Removes a host from all groups and then from the cluster, as {@link Raft#remove}. */
    public CompletableFuture<@Nullable Void> remove(long hostId) {
        throw new UnsupportedOperationException();
    }

    /** Completes when the host and all its replicas are down, as {@link Raft#stopped}. */
    public CompletableFuture<StopReason> stopped() {
        throw new UnsupportedOperationException();
    }

    /** Hands all leaderships over at once, stops all replicas and the host, and waits until they are down. See {@link Raft#close}. */
    @Override
    public void close() {}
}
