package dev.coracle.store.internal.facade;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RequestObserver;
import dev.coracle.World;
import dev.coracle.store.Counter;
import dev.coracle.store.Election;
import dev.coracle.store.FencedLock;
import dev.coracle.store.FencedReadWriteLock;
import dev.coracle.store.FencedSemaphore;
import dev.coracle.store.Keys;
import dev.coracle.store.LockDirectory;
import dev.coracle.store.Store;
import dev.coracle.store.StoreActivity;
import dev.coracle.store.StoreCapacity;
import dev.coracle.store.StoreLimits;
import dev.coracle.store.StoreMap;
import dev.coracle.store.StoreStatus;
import dev.coracle.store.internal.client.Cluster;
import dev.coracle.store.internal.client.ClusterKeys;
import dev.coracle.store.internal.client.Requests;
import dev.coracle.store.internal.client.Scheduler;
import dev.coracle.store.internal.client.Watches;
import dev.coracle.store.internal.lock.LeaseKeeper;
import dev.coracle.store.internal.lock.Locks;
import dev.coracle.store.internal.lock.QueueDirectory;
import dev.coracle.store.internal.model.Names;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Store} on top of a member or a client. Creates the store's components, and closes them in order.
 */
public final class DefaultStore implements Store {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    private final Cluster cluster;
    private final Scheduler scheduler;
    private final Requests requests;
    private final Watches watches;
    private final Keys keys;
    private final Keys applicationKeys;
    private final LeaseKeeper keeper;
    private final Locks locks;
    private final LockDirectory directory;
    private final AtomicBoolean closing = new AtomicBoolean();

    /**
     * Completes during {@code close} when the cluster has confirmed the end of the lease and the sessions, or after
     * {@link #CLOSE_TIMEOUT}.
     */
    private final CompletableFuture<Boolean> signedOff = new CompletableFuture<>();

    /** Creates a store with no process name, no role check and no tracing. */
    public DefaultStore(Cluster cluster, World world, Duration leaseTtl, Duration requestTimeout) {
        this(
                cluster,
                world,
                leaseTtl,
                requestTimeout,
                ProcessNames.UNNAMED,
                () -> CompletableFuture.completedFuture(true),
                null);
    }

    /**
     * Creates a store on top of a member or a client.
     *
     * @param roleCheck returns a future that fails unless this process is allowed to administer the cluster
     */
    public DefaultStore(
            Cluster cluster,
            World world,
            Duration leaseTtl,
            Duration requestTimeout,
            String processName,
            Supplier<CompletableFuture<?>> roleCheck,
            @Nullable RequestObserver observer) {
        this.cluster = cluster;
        scheduler = new Scheduler(world);
        requests = new Requests(cluster, scheduler, requestTimeout, observer);
        watches = new Watches(requests, scheduler.callbacks());
        keys = ClusterKeys.forStructures(requests, watches);
        applicationKeys = ClusterKeys.forApplication(requests, watches);
        keeper = new LeaseKeeper(requests, cluster, world.clock(), leaseTtl, processName);
        locks = new Locks(requests, scheduler, keeper);
        directory = new QueueDirectory(ClusterKeys.forDirectory(requests, watches), roleCheck, scheduler, keeper);
    }

    /** Returns the member or client through which this store reaches the cluster. */
    public Cluster cluster() {
        return cluster;
    }

    /** Returns this store's request sender, for use by other APIs on top of the same store. */
    public Requests requests() {
        return requests;
    }

    @Override
    public FencedLock lock(String name) {
        return locks.lock(Names.escape(name));
    }

    @Override
    public FencedLock lockAt(String name) {
        return locks.lock(Names.check(name));
    }

    @Override
    public Election election(String name) {
        return locks.election(Names.escape(name), keys, watches);
    }

    @Override
    public Election electionAt(String name) {
        return locks.election(Names.check(name), keys, watches);
    }

    @Override
    public FencedReadWriteLock readWriteLock(String name) {
        return locks.readWriteLock(Names.escape(name));
    }

    @Override
    public FencedSemaphore semaphore(String name, int permits) {
        return locks.semaphore(Names.escape(name), permits);
    }

    @Override
    public <V> StoreMap<V> map(String name, Codec<V> values) {
        return new KeyMap<>(name, values, keys, watches, scheduler, requests.timeout(), requests.traces());
    }

    @Override
    public Counter counter(String name) {
        return new KeyCounter(name, keys, scheduler);
    }

    @Override
    public LockDirectory locks() {
        return directory;
    }

    /** Checks this process's lock holds immediately, and ends those whose keys have been deleted. */
    public CompletableFuture<?> checkHolds() {
        return keeper.checkHolds();
    }

    @Override
    public Keys keys() {
        return applicationKeys;
    }

    @Override
    public StoreStatus status() {
        return ((Reply.Status) scheduler.join(
                        requests.traces().of(RequestObserver.Kind.QUERY, () -> requests.ask(new Request.Status()))))
                .status();
    }

    @Override
    public void setLimits(StoreLimits limits) {
        Objects.requireNonNull(limits, "limits");
        var unused = scheduler.join(requests.traces()
                .of(
                        RequestObserver.Kind.COMMAND,
                        () -> requests.once(new Request.SetLimits(limits), requests.timeout())));
    }

    @Override
    public StoreActivity activity() {
        return locks.activity(cluster.localStatus());
    }

    @Override
    public Optional<StoreCapacity> capacity() {
        return cluster.capacity();
    }

    @Override
    public Optional<Raft<?, ?, ?>> member() {
        return cluster.member();
    }

    @Override
    public void close() {
        scheduler.schedule(() -> signedOff.complete(false), CLOSE_TIMEOUT.toNanos());
        if (closing.compareAndSet(false, true)) {
            watches.close();
            var unused = CompletableFuture.allOf(requests.close(), locks.close(CLOSE_TIMEOUT))
                    .whenComplete((done, failure) -> signedOff.complete(true));
        }
        var unused = scheduler.join(signedOff);
        scheduler.close();
        cluster.close();
    }
}
