package dev.coracle.spring;

import dev.coracle.store.Keys;
import dev.coracle.store.Store;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A ShedLock {@code LockProvider} that keeps its locks in a {@link Store}. Each lock is stored under the key
 * {@code shedlock:name}, with a value that begins with the holder's host name.
 *
 * <p>If the holder's process dies, the lock stays held until {@code lockAtMostFor} has passed. The expiry does not
 * depend on any machine's wall clock. A restart of the store's members can delay it by up to five minutes, plus the
 * duration of the restart.
 *
 * <p>If the store does not respond, locking throws a {@link LockException} and the task does not run. Unlocking also
 * throws a {@code LockException} if the store does not respond. In both cases, the lock may stay held for
 * {@code lockAtMostFor}.
 */
public final class StoreLockProvider implements ExtensibleLockProvider, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StoreLockProvider.class);

    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private final RunningTaskCounter runs = new RunningTaskCounter();
    private final Keys keys;
    private final LongSupplier nanoTime;

    /** Creates a provider that uses the given store. Closing the provider does not close the store. */
    public StoreLockProvider(Store store) {
        this(store.keys(), System::nanoTime);
    }

    StoreLockProvider(Keys keys, LongSupplier nanoTime) {
        this.keys = keys;
        this.nanoTime = nanoTime;
    }

    @Override
    public Optional<SimpleLock> lock(LockConfiguration configuration) {
        return new ScheduledTaskLock(keys, configuration.getName(), nanoTime, runs).acquire(configuration);
    }

    /**
     * Stops granting locks, and waits up to five seconds for running tasks to finish. It then waits for any unlock
     * requests that are still in flight.
     *
     * <p>Call this method before closing the store. If the provider is a bean, Spring calls this method automatically
     * after shutting down its schedulers.
     */
    @Override
    public void close() {
        try {
            long left = runs.close(PATIENCE);
            if (left > 0) {
                LOG.warn(
                        "{} ShedLock locks were not released within {} s of the shutdown, and may stay locked for"
                                + " their lockAtMostFor; let their tasks stop when interrupted",
                        left,
                        PATIENCE.toSeconds());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
