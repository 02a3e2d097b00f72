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
import dev.coracle.World;
import dev.coracle.node.StorageException;
import dev.coracle.store.internal.client.Cluster;
import dev.coracle.store.internal.client.RemoteCluster;
import dev.coracle.store.internal.client.TracedCall;
import dev.coracle.store.internal.facade.DefaultStore;
import dev.coracle.store.internal.facade.ProcessNames;
import dev.coracle.store.internal.member.HostedCluster;
import dev.coracle.store.internal.member.StoreMachine;
import dev.coracle.store.internal.member.StoreMember;
import dev.coracle.store.internal.member.StoreService;
import dev.coracle.store.internal.model.Names;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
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
 * Locks, semaphores, elections, maps and counters that the processes of an application share. Three or five processes with disks {@link
 * #start} a member each, and any others {@link #connect}. Any thread may use a store and its structures.
 *
 * <pre>{@code
 * try (Store store = Store.start(member -> member.raftAddress(address).dataDirectory(data).members(three));
 *         Hold hold = store.lock("billing").acquire()) {
 *     ledger.book(invoice, hold.token()); // The ledger refuses tokens lower than it has seen.
 * }
 * }</pre>
 *
 * <p>Structures need not be created, and getting one asks nobody. Names have 1 to 1,024 characters. A lock and an election of
 * the same name are the same thing. In keys, names are escaped so that structures stay apart: {@code %}, {@code /} and {@code :}
 * become {@code %25}, {@code %2F} and {@code %3A}. Only {@link #lockAt} and {@link #electionAt} take a name as it is.
 */
public interface Store extends AutoCloseable {
    /** The name under which hosts declare the store's group, see {@link Builder#on}. */
    String GROUP = StoreService.GROUP;

    /** The type of the store's group. Its settings for snapshots and its listeners may be changed, and no others. */
    GroupType<?, ?, ?> TYPE = StoreService.TYPE;

    /** Collects the settings of a store that do not belong to its member or client. */
    final class Builder {
        private Duration leaseTtl = Duration.ofSeconds(10);
        private Duration requestTimeout = Duration.ofSeconds(5);
        private @Nullable String processName;
        private @Nullable World world;

        private Builder() {}

        /**
         * After how long the locks of this process are free if it dies. Its holds are lost if it cannot reach the cluster for
         * a half to three quarters of that time. From 100 ms to a day, default 10 s.
         */
        public Builder leaseTtl(Duration value) {
            leaseTtl = within("leaseTtl", value, Duration.ofMillis(100));
            return this;
        }

        /** How long a request may take. From 1 ms to a day, default 5 s. */
        public Builder requestTimeout(Duration value) {
            requestTimeout = within("requestTimeout", value, Duration.ofMillis(1));
            return this;
        }

        /**
         * What {@link Store#locks} calls this process where it holds or waits, such as the name of its pod. From 1 to 200
         * characters. By default its host and process id, or "unnamed" in another {@link #world}.
         */
        public Builder processName(String value) {
            Names.utf8("processName", value);
            if (value.isEmpty() || value.length() > 200) {
                throw new IllegalArgumentException(
                        "processName: " + value.length() + " characters, must be from 1 to 200");
            }
            processName = value;
            return this;
        }

        /** Runs the store in a world of somebody else's making, a simulated one for example. */
        public Builder world(World value) {
            world = Objects.requireNonNull(value, "world");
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
         * Starts a member, as {@link RaftBuilder#start()} does.
         *
         * @param member sets at least the address and the directory. The store sets the kind, the command check, the entry size and the callback executor itself.
         */
        public Store start(Consumer<RaftBuilder<?, ?, ?>> member) throws StartException, StorageException {
            World actual = world == null ? World.real() : world;
            StoreMachine machine = new StoreMachine(actual.clock());
            RaftBuilder<Request, Reply, StoreMachine> builder =
                    Raft.builder(machine, Wire.REQUESTS, Wire.REPLIES).requestTimeout(requestTimeout);
            member.accept(builder);
            machine.configure(builder);
            RequestObserver observer = builder.requestObserver().orElse(null);
            if (observer != null) {
                builder.requestObserver(TracedCall.REQUESTS);
            }
            World own = StoreMember.reserved(actual);
            return open(
                    new StoreMember(builder.start(own), machine, own),
                    observer,
                    actual,
                    () -> CompletableFuture.completedFuture(true));
        }

        /**
         * Uses the store that a host runs beside its other groups. Each host declares it with {@code group(Store.GROUP,
         * Store.TYPE)}, and then serves it whether or not it calls this. While the host's own replica does not run, the store
         * uses the other hosts. It ends when the host stops; closing it leaves the host running.
         *
         * @throws IllegalArgumentException if the host has not declared the store
         */
        public Store on(RaftHost host) {
            return open(
                    new HostedCluster(host),
                    host.requestObserver().orElse(null),
                    world == null ? World.real() : world,
                    () -> CompletableFuture.completedFuture(true));
        }

        /**
         * Connects to members, or to hosts that run the store. None is asked before the first request.
         *
         * @param client sets at least the addresses
         */
        public Store connect(Consumer<RaftClient.Builder<?, ?>> client) {
            World actual = world == null ? World.real() : world;
            RaftClient.Builder<Request, Reply> builder =
                    RaftClient.builder(Wire.REQUESTS, Wire.REPLIES).requestTimeout(requestTimeout);
            client.accept(builder);
            if (!builder.requestTimeout().equals(requestTimeout)) {
                LoggerFactory.getLogger(Store.class)
                        .warn("requestTimeout has no effect on the store's calls: set it on Store.builder()");
            }
            RequestObserver observer = builder.requestObserver().orElse(null);
            if (observer != null) {
                builder.requestObserver(TracedCall.REQUESTS);
            }
            builder.kind(ClusterKind.STORE).maxEntryBytes(Wire.MAX_ENTRY_BYTES).callbackExecutor(Runnable::run);
            RaftClient<Request, Reply> opened = builder.open(StoreMember.reserved(actual));
            return open(new RemoteCluster(opened), observer, actual, opened::checkAdministrator);
        }

        private Store open(
                Cluster cluster,
                @Nullable RequestObserver observer,
                World actual,
                Supplier<CompletableFuture<?>> roleCheck) {
            String name = Objects.requireNonNullElseGet(
                    processName, () -> world == null ? ProcessNames.ofThisProcess() : ProcessNames.UNNAMED);
            return new DefaultStore(cluster, actual, leaseTtl, requestTimeout, name, roleCheck, observer);
        }
    }

    /** Begins to configure a store. */
    static Builder builder() {
        return new Builder();
    }

    /** Starts a member with the defaults, see {@link Builder#start}. */
    static Store start(Consumer<RaftBuilder<?, ?, ?>> member) throws StartException, StorageException {
        return builder().start(member);
    }

    /** Connects to members with the defaults. One address that answers is enough. */
    static Store connect(String... addresses) {
        return connect(List.of(addresses));
    }

    /** The same from a list. */
    static Store connect(List<String> addresses) {
        return builder().connect(client -> client.addresses(addresses));
    }

    /**
     * The lock of a name. Its keys are below {@code name/}, with the name escaped. So {@code etcdctl lock} queues for the same
     * lock only if the name has no {@code %}, {@code /} or {@code :}; see {@link #lockAt}.
     */
    FencedLock lock(String name);

    /**
     * The lock that etcd's clients know by this name. Its keys are below {@code name/}, with the name as it is. As in etcd, every
     * key there queues for it: {@code lockAt("a")} also waits for the holders of {@code lockAt("a/b")}, and for the entries of a
     * map if it is called {@code map:name}.
     *
     * @throws UnsupportedOperationException by default, if the name would have to be escaped; never in Coracle's own stores
     */
    default FencedLock lockAt(String name) {
        return lock(requirePlain(name));
    }

    /** The election of a name, with the keys of {@link #lock}. */
    Election election(String name);

    /**
     * The election that etcd's clients know by this name, with the keys of {@link #lockAt}.
     *
     * @throws UnsupportedOperationException by default, if the name would have to be escaped; never in Coracle's own stores
     */
    default Election electionAt(String name) {
        return election(requirePlain(name));
    }

    private String requirePlain(String name) {
        if (!Names.escape(name).equals(name)) {
            throw new UnsupportedOperationException("name: " + name + " has a %, / or :, which "
                    + getClass().getName() + " would escape; it must implement lockAt and electionAt");
        }
        return name;
    }

    /**
     * The read-write lock of a name, which has nothing to do with the {@link #lock} of that name. Its keys are below {@code
     * rwlock:name/}, with the name escaped.
     *
     * @throws UnsupportedOperationException by default; never in Coracle's own stores
     */
    default FencedReadWriteLock readWriteLock(String name) {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement readWriteLock");
    }

    /**
     * The semaphore of a name. Its keys are below {@code semaphore:name/}, with the name escaped.
     *
     * @param permits at least 1, and the same for all who use the semaphore at the same time
     * @throws UnsupportedOperationException by default; never in Coracle's own stores
     */
    default FencedSemaphore semaphore(String name, int permits) {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement semaphore");
    }

    /** The map of a name. An entry has the key {@code map:name/key}, with the name escaped and the entry's key as it is. */
    <V> StoreMap<V> map(String name, Codec<V> values);

    /** The counter of a name. Its key is {@code counter:name}, with the name escaped, and its value is decimal text. */
    Counter counter(String name);

    /**
     * Who holds and who waits for the locks of all processes, and the way to free one.
     *
     * @throws UnsupportedOperationException by default; never in Coracle's own stores
     */
    default LockDirectory locks() {
        throw new UnsupportedOperationException(getClass().getName() + " must implement locks()");
    }

    /** The keys and leases themselves. */
    Keys keys();

    /** Asks for the store's size. Blocks. */
    StoreStatus status();

    /**
     * Changes the limits on all members. Blocks. Nothing is deleted if the store is larger already. A limit that a
     * member's heap cannot hold gets a warning in the status, and growth is refused before it is reached.
     */
    void setLimits(StoreLimits limits);

    /** What this process does with the store. Asks nobody. The counts may lag a moment behind the calls. */
    StoreActivity activity();

    /** How much more the store takes, as this process's member sees it; empty in a process that has connected. Asks nobody. */
    default Optional<StoreCapacity> capacity() {
        return Optional.empty();
    }

    /**
     * The member, for its status, its backups and changes of members; empty in a process that has connected. On a host it is
     * the host's replica: empty unless that runs, and a new one after {@link RaftHost#restart}. The callbacks of its
     * futures share a pool with the store's own steps, so fewer than 256 of them may block at once.
     */
    Optional<Raft<?, ?, ?>> member();

    /**
     * Ends the watches, gives up all holds, which count as lost, and closes the member or the client, but no host. If the cluster does not
     * confirm that within two seconds, the locks become free when the lease ends.
     */
    @Override
    void close();
}
