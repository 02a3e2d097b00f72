package dev.coracle.store;

import dev.coracle.ClusterKind;
import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.RaftHost;
import dev.coracle.RequestObserver;
import dev.coracle.StartException;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.StorageException;
import dev.coracle.store.internal.access.StoreAccess;
import dev.coracle.store.internal.client.RemoteStoreConnection;
import dev.coracle.store.internal.client.StoreCallTrace;
import dev.coracle.store.internal.client.StoreConnection;
import dev.coracle.store.internal.facade.DefaultProcessNameProvider;
import dev.coracle.store.internal.facade.DefaultStore;
import dev.coracle.store.internal.member.HostToStoreGroupConnection;
import dev.coracle.store.internal.member.HostedStoreService;
import dev.coracle.store.internal.member.RunningStoreMember;
import dev.coracle.store.internal.member.StoreStateMachine;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.wire.Wire;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Distributed locks, semaphores, elections, maps and counters that an application's processes share. Three or five
 * processes with disks each {@link #start} a cluster member, and any other processes {@link #connect} as clients. A
 * store and the objects obtained from it are thread-safe.
 *
 * <pre>{@code
 * try (Store store = Store.start(member -> member.raftAddress(address).dataDirectory(data).members(three));
 *         Hold hold = store.lock("billing").acquire()) {
 *     ledger.book(invoice, hold.token()); // The ledger refuses tokens lower than it has seen.
 * }
 * }</pre>
 *
 * <p>Locks, maps and the other objects do not have to be created first, and obtaining one by name sends no request.
 * Names have 1 to 1,024 characters. A lock and an election with the same name are the same object.
 *
 * <p>Names are escaped in the underlying keys, so that objects cannot overlap: {@code %}, {@code /} and {@code :}
 * become {@code %25}, {@code %2F} and {@code %3A}. Only {@link #lockAt} and {@link #electionAt} use a name unescaped.
 */
public interface Store extends AutoCloseable {
    /**
     * The name of the Raft group that runs the store on a cluster of hosts. Pass it to {@code RaftHostBuilder.group}
     * together with {@link #TYPE}; see {@link Builder#on}.
     */
    String GROUP = HostedStoreService.GROUP;

    /**
     * The type of the Raft group that runs the store on a cluster of hosts. Pass it to {@code RaftHostBuilder.group}
     * together with {@link #GROUP}. Only its snapshot settings and listeners may be customized.
     */
    GroupType<?, ?, ?> TYPE = HostedStoreService.TYPE;

    /**
     * A builder for a {@link Store}. It holds the settings of the store itself; those of the underlying member or
     * client are passed to {@link #start} or {@link #connect}.
     */
    final class Builder {
        static {
            StoreAccess.install((builder, world) -> builder.world = world);
        }

        private Duration leaseTtl = Duration.ofSeconds(10);
        private Duration requestTimeout = Duration.ofSeconds(5);
        private @Nullable String processName;
        private @Nullable World world;

        private Builder() {}

        /**
         * Sets the time to live (TTL) of this process's lease, which determines how long its locks remain held after it
         * crashes. Must be between 100 ms and one day. The default is 10 seconds.
         *
         * <p>The TTL also limits how long the process can be disconnected from the cluster without losing its locks:
         * between half and three quarters of the TTL, depending on when the lease was last renewed.
         */
        public Builder leaseTtl(Duration value) {
            leaseTtl = within("leaseTtl", value, Duration.ofMillis(100));
            return this;
        }

        /** Sets the timeout for requests to the store. Must be between 1 ms and one day. The default is 5 seconds. */
        public Builder requestTimeout(Duration value) {
            requestTimeout = within("requestTimeout", value, Duration.ofMillis(1));
            return this;
        }

        /**
         * Sets the name under which {@link Store#locks} shows this process as a holder or waiter, such as its pod name.
         * Must have 1 to 200 characters. The default is the host name and process ID, or {@code "unnamed"} in a
         * simulation.
         */
        public Builder processName(String value) {
            LockAndMapKeyNaming.utf8("processName", value);
            if (value.isEmpty() || value.length() > 200) {
                throw new IllegalArgumentException(
                        "processName: " + value.length() + " characters, must be from 1 to 200");
            }
            processName = value;
            return this;
        }

        private static Duration within(String setting, Duration value, Duration least) {
            if (value.compareTo(least) < 0 || value.compareTo(Duration.ofDays(1)) > 0) {
                throw new IllegalArgumentException(
                        setting + ": " + value + " must be from " + least.toMillis() + " ms to a day");
            }
            return value;
        }

        /**
         * Starts a cluster member in this process, and returns the store that it runs. Blocks and throws as described
         * for {@link RaftBuilder#start()}.
         *
         * @param member configures the member, and must set at least its address and data directory. The store
         *     overrides the cluster kind, command check, maximum entry size and callback executor
         */
        public Store start(Consumer<RaftBuilder<?, ?, ?>> member) throws StartException, StorageException {
            World actual = world == null ? World.real() : world;
            StoreStateMachine machine = new StoreStateMachine(actual.clock());
            RaftBuilder<Request, StoreResponse, StoreStateMachine> builder =
                    Raft.builder(machine, Wire.REQUESTS, Wire.REPLIES).requestTimeout(requestTimeout);
            member.accept(builder);
            machine.configure(builder);
            RequestObserver observer =
                    FrameworkAccess.get().requestObserver(builder).orElse(null);
            if (observer != null) {
                builder.requestObserver(StoreCallTrace.REQUESTS);
            }
            World own = RunningStoreMember.reserved(actual);
            return open(
                    new RunningStoreMember(FrameworkAccess.get().start(builder, own), machine, own),
                    observer,
                    actual,
                    () -> CompletableFuture.completedFuture(true));
        }

        /**
         * Returns the store that runs as one of the given host's Raft groups. Every host must declare that group with
         * {@code group(Store.GROUP, Store.TYPE)}. A host that declares the group takes part in the store even if this
         * method is never called.
         *
         * <p>While the host's own replica is not running, the returned store sends its requests to the other hosts. The
         * store is closed when the host stops, but closing the store does not stop the host.
         *
         * @throws IllegalArgumentException if the host has not declared the store's group
         */
        public Store on(RaftHost host) {
            return open(
                    new HostToStoreGroupConnection(host),
                    FrameworkAccess.get().requestObserver(host).orElse(null),
                    world == null ? World.real() : world,
                    () -> CompletableFuture.completedFuture(true));
        }

        /**
         * Returns a store that connects as a client to the members or hosts that run it. No connection is made until
         * the first request.
         *
         * @param client configures the client, and must set at least the addresses
         */
        public Store connect(Consumer<RaftClient.Builder<?, ?>> client) {
            World actual = world == null ? World.real() : world;
            RaftClient.Builder<Request, StoreResponse> builder =
                    RaftClient.builder(Wire.REQUESTS, Wire.REPLIES).requestTimeout(requestTimeout);
            client.accept(builder);
            if (!FrameworkAccess.get().requestTimeout(builder).equals(requestTimeout)) {
                LoggerFactory.getLogger(Store.class)
                        .warn("requestTimeout has no effect on the store's calls: set it on Store.builder()");
            }
            RequestObserver observer =
                    FrameworkAccess.get().requestObserver(builder).orElse(null);
            if (observer != null) {
                builder.requestObserver(StoreCallTrace.REQUESTS);
            }
            builder.kind(ClusterKind.STORE).maxEntryBytes(Wire.MAX_ENTRY_BYTES).callbackExecutor(Runnable::run);
            RaftClient<Request, StoreResponse> opened =
                    FrameworkAccess.get().openToStore(builder, RunningStoreMember.reserved(actual));
            return open(new RemoteStoreConnection(opened), observer, actual, opened::checkAdministrator);
        }

        private Store open(
                StoreConnection cluster,
                @Nullable RequestObserver observer,
                World actual,
                Supplier<CompletableFuture<?>> roleCheck) {
            String name = Objects.requireNonNullElseGet(
                    processName,
                    () -> world == null
                            ? DefaultProcessNameProvider.ofThisProcess()
                            : DefaultProcessNameProvider.UNNAMED);
            return new DefaultStore(cluster, actual, leaseTtl, requestTimeout, name, roleCheck, observer);
        }
    }

    /** Returns a new builder for a store. */
    static Builder builder() {
        return new Builder();
    }

    /**
     * Starts a cluster member in this process with the default store settings, and returns the store that it runs.
     *
     * @param member configures the member, and must set at least its address and data directory
     * @see Builder#start
     */
    static Store start(Consumer<RaftBuilder<?, ?, ?>> member) throws StartException, StorageException {
        return builder().start(member);
    }

    /**
     * Connects to a store at the given {@code host:port} addresses, with default settings. One reachable address is
     * enough.
     */
    static Store connect(String... addresses) {
        return connect(List.of(addresses));
    }

    /**
     * Connects to a store at the given list of {@code host:port} addresses, with default settings. One reachable
     * address is enough.
     */
    static Store connect(List<String> addresses) {
        return builder().connect(client -> client.addresses(addresses));
    }

    /**
     * Returns the distributed lock with the given name. The lock is stored under the key prefix {@code name/}, where
     * the characters {@code %}, {@code /} and {@code :} in the name are escaped.
     *
     * <p>{@code etcdctl lock} does not escape names. To share a lock with etcd clients when its name contains those
     * characters, use {@link #lockAt}.
     */
    FencedLock lock(String name);

    /**
     * Returns the lock that etcd clients know by the given name. The lock is stored under the key prefix {@code name/},
     * without escaping the name.
     *
     * <p>As in etcd, every key with that prefix is treated as a holder or waiter of the lock. For example,
     * {@code lockAt("a")} also waits for the holders of {@code lockAt("a/b")}, and {@code lockAt("map:name")} waits
     * until the entries of the map {@code name} are removed.
     *
     * @throws UnsupportedOperationException in the default implementation, which Coracle's stores override, if the name
     *     contains characters that need escaping
     */
    default FencedLock lockAt(String name) {
        return lock(requirePlain(name));
    }

    /** Returns the leader election with the given name. It uses the same keys as the {@link #lock} with that name. */
    Election election(String name);

    /**
     * Returns the leader election that etcd clients know by the given name. It uses the same unescaped keys as
     * {@link #lockAt}.
     *
     * @throws UnsupportedOperationException in the default implementation, which Coracle's stores override, if the name
     *     contains characters that need escaping
     */
    default Election electionAt(String name) {
        return election(requirePlain(name));
    }

    private String requirePlain(String name) {
        if (!LockAndMapKeyNaming.escape(name).equals(name)) {
            throw new UnsupportedOperationException("name: " + name + " has a %, / or :, which "
                    + getClass().getName() + " would escape; it must implement lockAt and electionAt");
        }
        return name;
    }

    /**
     * Returns the distributed read-write lock with the given name, which is independent of the {@link #lock} with that
     * name. Its keys have the prefix {@code rwlock:name/}, with the name escaped.
     *
     * @throws UnsupportedOperationException in the default implementation, which Coracle's stores override
     */
    default FencedReadWriteLock readWriteLock(String name) {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement readWriteLock");
    }

    /**
     * Returns the distributed semaphore with the given name. Its keys have the prefix {@code semaphore:name/}, with the
     * name escaped.
     *
     * @param permits the number of permits, at least 1. All concurrent users of the semaphore must pass the same number
     * @throws UnsupportedOperationException in the default implementation, which Coracle's stores override
     */
    default FencedSemaphore semaphore(String name, int permits) {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement semaphore");
    }

    /**
     * Returns the distributed map with the given name. Each entry is stored under {@code map:name/key}, where the name
     * is escaped and the entry's key is not.
     *
     * @param values the codec for the map's values
     */
    <V> StoreMap<V> map(String name, Codec<V> values);

    /**
     * Returns the distributed counter with the given name. Its value is stored in decimal notation under the key
     * {@code counter:name}, with the name escaped.
     */
    Counter counter(String name);

    /**
     * Returns an administrative view of the locks of all processes, which lists their holders and waiters and can
     * force-release a lock.
     *
     * @throws UnsupportedOperationException in the default implementation, which Coracle's stores override
     */
    default LockDirectory locks() {
        throw new UnsupportedOperationException(getClass().getName() + " must implement locks()");
    }

    /** Returns the low-level API for keys, transactions, leases and watches. */
    Keys keys();

    /** Returns the store's current revision, size and limits. Blocks until the cluster has responded. */
    StoreStatus status();

    /**
     * Changes the store's size limits on all members, and blocks until the change is applied. No keys are deleted if
     * the store already exceeds the new limit. If a limit is too large for a member's heap, the status shows a warning,
     * and the store stops growing before it reaches the limit.
     */
    void setLimits(StoreLimits limits);

    /**
     * Returns the numbers of locks that this process holds, is waiting for and has lost. The counts may lag slightly.
     * This method sends no request.
     */
    StoreActivity activity();

    /**
     * Returns the store's remaining capacity as seen by this process's member, or an empty optional if this process is
     * only a client. This method sends no request.
     */
    default Optional<StoreCapacity> capacity() {
        return Optional.empty();
    }

    /**
     * Returns the underlying Raft member, for status, backups and membership changes, or an empty optional if this
     * process is only a client.
     *
     * <p>If the store runs on a host, the member is that host's replica of the store. The result is then empty while
     * the replica is not running, and is a new instance after {@link RaftHost#restart}.
     *
     * <p>Callbacks on the member's futures run on a thread pool that the store also needs. Make sure that fewer than
     * 256 of those callbacks block at the same time.
     */
    Optional<Raft<?, ?, ?>> member();

    /**
     * Closes this store, and the underlying member or client. If the store runs on a host, the host keeps running.
     *
     * <p>All watches end. All locks, permits and leaderships of this store are released, and their {@link Hold#lost}
     * futures complete. If the cluster does not confirm the release within two seconds, they are released when the
     * process's lease expires.
     */
    @Override
    void close();
}
