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
 * ShedLock's {@code LockProvider} on a {@link Store}. A lock is the key {@code shedlock:name}, whose value begins with the
 * holder's host. It lasts for {@code lockAtMostFor} even if its process dies, and does not depend on the hosts' calendars.
 * A restart of members can prolong it by up to five minutes, plus the time that the restart takes.
 *
 * <p>If the store does not answer, locking throws a {@link LockException} and the task does not run. Unlocking throws
 * one too. In both cases the lock may stay taken for {@code lockAtMostFor}.
 */
public final class StoreLockProvider implements ExtensibleLockProvider, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StoreLockProvider.class);

    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private final TaskRuns runs = new TaskRuns();
    private final Keys keys;
    private final LongSupplier nanoTime;

    /** A provider for a store, which it does not close. */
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
     * Gives out no further lock, and waits up to five seconds for running tasks to release theirs, and then for releases that
     * have begun. Call it before the store is closed. Spring does so for a bean, after it has shut down its schedulers.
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
