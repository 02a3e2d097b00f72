package dev.coracle.store.internal.facade;

import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.Raft;
import dev.coracle.RequestObserver;
import dev.coracle.internal.foundation.world.World;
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
import dev.coracle.store.internal.client.StoreCallbackScheduler;
import dev.coracle.store.internal.client.StoreConnection;
import dev.coracle.store.internal.client.StoreKeyValueClient;
import dev.coracle.store.internal.client.StoreRequestSender;
import dev.coracle.store.internal.client.WatchManager;
import dev.coracle.store.internal.lock.LeaseKeeper;
import dev.coracle.store.internal.lock.LockListingService;
import dev.coracle.store.internal.lock.LockManager;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Store} on top of a member or a client. Creates the store's components, and closes them in order.
 */
public final class DefaultStore implements Store {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    private final StoreConnection cluster;
    private final StoreCallbackScheduler scheduler;
    private final StoreRequestSender requests;
    private final WatchManager watches;
    private final Keys keys;
    private final Keys applicationKeys;
    private final MapSchemaChecks mapSchemas;
    private final LeaseKeeper keeper;
    private final LockManager locks;
    private final LockDirectory directory;
    private final AtomicBoolean closing = new AtomicBoolean();

    /**
     * Completes during {@code close}, once the cluster has confirmed that this process's lease and client sessions have
     * ended. Also completes if no confirmation arrives within {@link #CLOSE_TIMEOUT}.
     */
    private final CompletableFuture<Boolean> signedOff = new CompletableFuture<>();

    /** Creates a store with no process name, no role check and no tracing. */
    public DefaultStore(StoreConnection cluster, World world, Duration leaseTtl, Duration requestTimeout) {
        this(
                cluster,
                world,
                leaseTtl,
                requestTimeout,
                DefaultProcessNameProvider.UNNAMED,
                () -> CompletableFuture.completedFuture(true),
                null);
    }

    /**
     * Creates a store on top of a member or a client.
     *
     * @param roleCheck returns a future that fails unless this process is allowed to administer the cluster
     */
    public DefaultStore(
            StoreConnection cluster,
            World world,
            Duration leaseTtl,
            Duration requestTimeout,
            String processName,
            Supplier<CompletableFuture<?>> roleCheck,
            @Nullable RequestObserver observer) {
        this.cluster = cluster;
        scheduler = new StoreCallbackScheduler(world);
        requests = new StoreRequestSender(cluster, scheduler, requestTimeout, observer);
        watches = new WatchManager(requests, scheduler.callbacks());
        keys = StoreKeyValueClient.forStructures(requests, watches);
        mapSchemas = new MapSchemaChecks(keys, scheduler);
        applicationKeys = StoreKeyValueClient.forApplication(requests, watches);
        keeper = new LeaseKeeper(requests, cluster, world.clock(), leaseTtl, processName);
        locks = new LockManager(requests, scheduler, keeper);
        directory = new LockListingService(
                StoreKeyValueClient.forDirectory(requests, watches), roleCheck, scheduler, keeper);
    }

    /** Returns the member or client through which this store reaches the cluster. */
    public StoreConnection cluster() {
        return cluster;
    }

    /** Returns this store's request sender, for use by other APIs on top of the same store. */
    public StoreRequestSender requests() {
        return requests;
    }

    @Override
    public FencedLock lock(String name) {
        return locks.lock(LockAndMapKeyNaming.escape(name));
    }

    @Override
    public FencedLock lockAt(String name) {
        return locks.lock(LockAndMapKeyNaming.check(name));
    }

    @Override
    public Election election(String name) {
        return locks.election(LockAndMapKeyNaming.escape(name), keys, watches);
    }

    @Override
    public Election electionAt(String name) {
        return locks.election(LockAndMapKeyNaming.check(name), keys, watches);
    }

    @Override
    public FencedReadWriteLock readWriteLock(String name) {
        return locks.readWriteLock(LockAndMapKeyNaming.escape(name));
    }

    @Override
    public FencedSemaphore semaphore(String name, int permits) {
        return locks.semaphore(LockAndMapKeyNaming.escape(name), permits);
    }

    @Override
    public <V> StoreMap<V> map(String name, Codec<V> values) {
        return new PrefixBasedStoreMap<>(
                name,
                values,
                keys,
                watches,
                scheduler,
                requests.timeout(),
                requests.traces(),
                mapSchemas,
                Set.of(),
                Consistency.LINEARIZABLE);
    }

    @Override
    public Counter counter(String name) {
        return new KeyBackedCounter(name, keys, scheduler);
    }

    @Override
    public LockDirectory locks() {
        return directory;
    }

    /** Checks immediately whether this process still holds its locks, and reports any that it has lost. */
    public CompletableFuture<?> checkHolds() {
        return keeper.checkHolds();
    }

    @Override
    public Keys keys() {
        return applicationKeys;
    }

    @Override
    public StoreStatus status() {
        return ((StoreResponse.Status) scheduler.join(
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
