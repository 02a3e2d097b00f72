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
 * Gives a test a real {@link Store} of one member, which keeps everything in memory and listens on a free port of the
 * loopback interface. The application must depend on {@code coracle-store} itself. Any thread may use the extension.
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
 * <p>An instance field gives each test an empty store. A static field gives all tests of the class the same one. The store
 * starts when it is first used, which may be in the initializer of another field.
 */
public final class StoreExtension
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
    /** So long that neither a busy machine nor a breakpoint costs a test its holds. */
    private static final Duration LEASE_TTL = Duration.ofHours(1);

    /** All stores that were handed out, with the member's last; empty while none runs. Guarded by this, like the fields below. */
    private final Deque<Store> stores = new ArrayDeque<>();

    private Consumer<Store.Builder> settings = builder -> {};

    /** How many classes and tests that use the store have begun and not ended. */
    private int users;

    /** A store for the test that registers it. */
    public StoreExtension() {}

    /**
     * Adds settings for every {@code Store} that opens from now on. Without any, a lease lasts an hour, and a request has 20
     * seconds, which a busy machine may need.
     */
    public synchronized StoreExtension with(Consumer<? super Store.Builder> more) {
        settings = settings.andThen(more);
        return this;
    }

    /** The store of the process that is the member; the same at each call. Closing it ends the store for all processes. */
    public synchronized Store store() {
        if (stores.isEmpty()) {
            try {
                stores.push(builder()
                        .start(member ->
                                member.raftAddress("127.0.0.1:0").inMemory().tickInterval(Duration.ofMillis(20))));
            } catch (StartException | StorageException e) {
                throw new IllegalStateException("the store does not start: " + e.getMessage(), e);
            }
        }
        return stores.getLast();
    }

    /**
     * The store as one more process sees it, with a connection and a lease of its own. Closing it gives up its holds, like the
     * end of that process. Otherwise it is closed with the member.
     */
    public synchronized Store connect() {
        String address = address();
        stores.push(builder().connect(client -> client.addresses(address)));
        return stores.getFirst();
    }

    /** The member's address, for code that connects by itself. */
    public String address() {
        return store().member().orElseThrow().raftAddress();
    }

    /**
     * Takes a lock or an election from its holder, or a read-write lock or a semaphore from all its holders, up to 100. Waiters
     * follow as after a release. When this returns, the holds are lost if they belong to stores of this extension. Other
     * processes notice within half their lease's TTL.
     *
     * @throws IllegalStateException if nobody holds it
     */
    public void takeAway(String name) {
        free(store(), name);
        running().forEach(StoreExtension::checkHolds);
    }

    /**
     * Takes one hold away, as {@link #takeAway(String)} does.
     *
     * @throws IllegalStateException if the store has no such hold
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
     * Takes a lock away, as {@link #takeAway(String)} does, in a store that the test has from elsewhere, such as Spring's bean.
     *
     * @throws IllegalStateException if nobody holds it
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
                            + "\"; take it away after the code under test has got it, for example from a test double that it calls");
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
