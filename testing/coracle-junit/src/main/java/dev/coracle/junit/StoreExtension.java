package dev.coracle.junit;

import dev.coracle.StartException;
import dev.coracle.node.StorageException;
import dev.coracle.store.Compare;
import dev.coracle.store.Contender;
import dev.coracle.store.Hold;
import dev.coracle.store.LockState;
import dev.coracle.store.Op;
import dev.coracle.store.Store;
import dev.coracle.store.internal.facade.DefaultStore;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that runs a real single-member {@link Store}, which keeps its data in memory and listens on a free
 * loopback port. The application must declare its own dependency on {@code coracle-store}. This class is thread-safe.
 *
 * <pre>{@code
 * class BillingTest {
 *     @RegisterExtension
 *     final StoreExtension stores = new StoreExtension();
 *
 *     @Test
 *     void aLostHoldPassesOn() throws InterruptedException {
 *         Hold first = stores.store().lock("billing").acquire();
 *         stores.takeAway("billing");
 *         assertFalse(first.isValid());
 *         assertTrue(stores.connect().lock("billing").acquire().token() > first.token());
 *     }
 * }
 * }</pre>
 *
 * <p>In an instance field, the extension gives each test an empty store. In a static field, all tests of the class
 * share one store. The store starts on first use, which may be in the initializer of another field.
 */
public final class StoreExtension
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
    /**
     * The lease TTL in tests. It is long so that a test does not lose its locks on a loaded machine or while it is
     * paused at a breakpoint.
     */
    private static final Duration LEASE_TTL = Duration.ofHours(1);

    /**
     * All open {@code Store} objects: the clients first, and then the one that runs the Raft member. Empty while the
     * member is not running. Guarded by {@code this}.
     */
    private final Deque<Store> stores = new ArrayDeque<>();

    private Consumer<Store.Builder> settings = builder -> {};

    /** The number of running test classes and methods that use the store. */
    private int users;

    /** Creates an extension with default settings. Register it with {@code @RegisterExtension}. */
    public StoreExtension() {}

    /**
     * Adds a customizer for the builder of every {@code Store} that is opened from now on. The customizer can override
     * this extension's defaults, which are a lease TTL of one hour and a request timeout of 20 seconds.
     *
     * @return this extension
     */
    public synchronized StoreExtension with(Consumer<? super Store.Builder> more) {
        settings = settings.andThen(more);
        return this;
    }

    /**
     * Returns the {@code Store} that runs this extension's single cluster member. The first call starts the member.
     * Closing this store stops the member, so all clients lose access too.
     */
    public synchronized Store store() {
        if (stores.isEmpty()) {
            try {
                stores.push(builder()
                        .start(member ->
                                member.raftAddress("127.0.0.1:0").inMemory().tickInterval(Duration.ofMillis(20))));
            } catch (StartException | StorageException e) {
                throw new IllegalStateException("the store failed to start: " + e.getMessage(), e);
            }
        }
        return stores.getLast();
    }

    /**
     * Returns a new client of the store with its own connection and lease, to simulate another process. Closing the
     * client releases its locks, as if that process had exited. If the test does not close the client, this extension
     * closes it when the store is shut down.
     */
    public synchronized Store connect() {
        String address = address();
        stores.push(builder().connect(client -> client.addresses(address)));
        return stores.getFirst();
    }

    /** Returns the member's {@code host:port} address, for code that opens its own connection to the store. */
    public String address() {
        return store().member().orElseThrow().raftAddress();
    }

    /**
     * Simulates the loss of a lock, by force-releasing the named lock, election or semaphore from all its holders (up
     * to 100). Waiters proceed as after a normal release.
     *
     * <p>A {@link Hold} that was acquired through this extension's stores is invalid when this method returns. Other
     * processes notice the loss within half their lease's TTL.
     *
     * @throws IllegalStateException if the lock has no holder
     */
    public void takeAway(String name) {
        free(store(), name);
        running().forEach(StoreExtension::checkHolds);
    }

    /**
     * Simulates the loss of a lock like {@link #takeAway(String)}, but force-releases only the given acquisition.
     *
     * @throws IllegalStateException if the lock has already been released or lost, or belongs to another store
     */
    public void takeAway(Hold hold) {
        Compare guard = hold.guard();
        if (!store().keys()
                .txn(Op.when(guard).then(Op.delete(guard.span())))
                .join()
                .succeeded()) {
            throw new IllegalStateException("hold: the " + hold + " has ended, or belongs to another store");
        }
        running().forEach(StoreExtension::checkHolds);
    }

    /**
     * Simulates the loss of a lock like {@link #takeAway(String)}, in a store that this extension did not create, such
     * as a Spring bean.
     *
     * @throws IllegalStateException if the lock has no holder
     */
    public static void takeAway(Store store, String name) {
        free(store, name);
        checkHolds(store);
    }

    private static void free(Store store, String name) {
        List<Contender> holders = store.locks().find(name).join().stream()
                .map(LockState::holders)
                .flatMap(List::stream)
                .toList();
        if (holders.isEmpty()) {
            throw new IllegalStateException(
                    "name: nobody holds \"" + name
                            + "\"; take it away after the code under test has acquired it, for example from a test double that it calls");
        }
        holders.forEach(holder -> store.locks().free(name, holder.token()).join());
    }

    private static void checkHolds(Store store) {
        if (store instanceof DefaultStore own) {
            own.checkHolds().join();
        }
    }

    private synchronized List<Store> running() {
        return List.copyOf(stores);
    }

    private Store.Builder builder() {
        Store.Builder builder =
                Store.builder().leaseTtl(LEASE_TTL).requestTimeout(RaftClusterExtension.REQUEST_TIMEOUT);
        settings.accept(builder);
        return builder;
    }

    private synchronized void begin() {
        users++;
    }

    private synchronized void end() {
        if (--users == 0) {
            while (!stores.isEmpty()) {
                stores.pop().close();
            }
        }
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        begin();
    }

    @Override
    public void beforeEach(ExtensionContext context) {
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
