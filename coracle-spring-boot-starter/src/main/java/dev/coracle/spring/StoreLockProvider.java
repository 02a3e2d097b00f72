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
 * A ShedLock {@code LockProvider} that keeps its locks in a {@link Store}. A lock is the key {@code shedlock:name},
 * whose value begins with the holder's host name. It is held for {@code lockAtMostFor} even if its process dies, and
 * does not depend on the hosts' wall clocks. A restart of the store's members can extend it by up to five minutes, plus
 * the duration of the restart.
 *
 * <p>If the store does not respond, locking throws a {@link LockException} and the task does not run. Unlocking then
 * also throws a {@code LockException}. In both cases the lock may stay held for {@code lockAtMostFor}.
 */
public final class StoreLockProvider implements ExtensibleLockProvider, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StoreLockProvider.class);

    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private final TaskRuns runs = new TaskRuns();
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
        return new TaskLock(keys, configuration.getName(), nanoTime, runs).acquire(configuration);
    }

    /**
     * Stops granting locks, waits up to five seconds for running tasks to release theirs, and then waits for any
     * releases in progress. Call this method before closing the store. For a bean, Spring does that after it has shut
     * down its schedulers.
     */
    @Override
    public void close() {
        try {
            long left = runs.close(PATIENCE);
            if (left > 0) {
                LOG.warn(
                        "{} ShedLock locks were not released within {} s of the shutdown, and may stay taken for their"
                                + " lockAtMostFor; let their tasks end upon an interrupt",
                        left,
                        PATIENCE.toSeconds());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
