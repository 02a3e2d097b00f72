package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.RequestObserver;
import dev.coracle.store.Election;
import dev.coracle.store.FencedLock;
import dev.coracle.store.FencedReadWriteLock;
import dev.coracle.store.FencedSemaphore;
import dev.coracle.store.Hold;
import dev.coracle.store.Keys;
import dev.coracle.store.Span;
import dev.coracle.store.StoreActivity;
import dev.coracle.store.StoreStatus;
import dev.coracle.store.internal.client.StoreCallbackScheduler;
import dev.coracle.store.internal.client.StoreLogging;
import dev.coracle.store.internal.client.StoreRequestSender;
import dev.coracle.store.internal.client.WatchManager;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the locks, elections and semaphores of one process, and counts their holders and waiters. Thread-safe. */
public final class LockManager {
    private static final Logger LOG = LoggerFactory.getLogger(StoreLogging.NAME);

    /** Longer timeouts are capped at this value, to avoid arithmetic overflow. */
    private static final Duration MAX_TIMEOUT = Duration.ofDays(36_500);

    private final StoreRequestSender requests;
    private final StoreCallbackScheduler scheduler;
    private final LeaseKeeper keeper;
    private final ReentrantHoldCounts threadHolds = new ReentrantHoldCounts();
    private final LockQueueEntryFactory claims;
    private final AtomicInteger holders = new AtomicInteger();
    private final AtomicInteger waiters = new AtomicInteger();
    private final AtomicLong lostHolds = new AtomicLong();

    public LockManager(StoreRequestSender requests, StoreCallbackScheduler scheduler, LeaseKeeper keeper) {
        this.requests = requests;
        this.scheduler = scheduler;
        claims = new LockQueueEntryFactory(requests);
        this.keeper = keeper;
    }

    /** Returns the named lock, whose queue is stored under the key prefix {@code name/}. */
    public FencedLock lock(String name) {
        return new QueueBasedLock(exclusive(name), threadHolds);
    }

    private AcquisitionQueue exclusive(String name) {
        Span queue = Span.prefix(LockAndMapKeyNaming.utf8("name", name + "/"));
        return new AcquisitionQueue(new FifoLockGrantPolicy(queue, queue));
    }

    /** Returns the read-write lock with the given name, which must already be escaped. */
    public FencedReadWriteLock readWriteLock(String name) {
        String prefix = LockAndMapKeyNaming.READ_WRITE_LOCKS + name + "/";
        Span all = Span.prefix(LockAndMapKeyNaming.utf8("name", prefix));
        Span readers = Span.prefix(prefix + LockAndMapKeyNaming.READ);
        Span writers = Span.prefix(prefix + LockAndMapKeyNaming.WRITE);
        return new LockPair(
                QueueBasedLock.forReaders(
                        new AcquisitionQueue(new FifoLockGrantPolicy(readers, writers)), threadHolds, writers),
                QueueBasedLock.forWriters(
                        new AcquisitionQueue(new FifoLockGrantPolicy(writers, all)), threadHolds, readers));
    }

    private record LockPair(FencedLock readLock, FencedLock writeLock) implements FencedReadWriteLock {}

    /** Returns the semaphore with the given name, which must already be escaped. */
    public FencedSemaphore semaphore(String name, int permits) {
        SemaphoreGrantPolicy admission = new SemaphoreGrantPolicy(name, permits, requests);
        return new QueueBasedSemaphore(new AcquisitionQueue(admission), admission);
    }

    public Election election(String name, Keys keys, WatchManager watches) {
        return new QueueBasedLeaderElection(exclusive(name), keys, watches, scheduler);
    }

    public StoreActivity activity(@Nullable StoreStatus status) {
        return new StoreActivity(holders.get(), waiters.get(), lostHolds.get(), status);
    }

    /** Releases all locks, leaderships and semaphore permits of this process, by revoking the process's lease. */
    public CompletableFuture<?> close(Duration timeout) {
        return keeper.close(timeout);
    }

    static long nanosOf(Duration timeout) {
        return timeout.isNegative() ? 0 : (timeout.compareTo(MAX_TIMEOUT) > 0 ? MAX_TIMEOUT : timeout).toNanos();
    }

    /**
     * The queue of contenders for one lock, election or semaphore. Its methods add this process to the queue, and wait
     * until the lock, leadership or permit is acquired.
     */
    final class AcquisitionQueue {
        /**
         * The key range in which the holders of this lock, election or semaphore have their keys. All of these keys
         * share one prefix.
         */
        final Span queue;

        private final LockGrantPolicy admission;

        private AcquisitionQueue(LockGrantPolicy admission) {
            this.admission = admission;
            queue = admission.holders();
        }

        /**
         * Joins the lock's queue by storing a key with the given value, and blocks until the lock is acquired. Returns
         * an empty result on timeout.
         */
        Optional<AcquiredLockHandle> enter(ByteString value, long timeoutNanos) throws InterruptedException {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            LockAcquisition acquisition = newAcquisition(value, timeoutNanos);
            try {
                begin(acquisition);
                try {
                    scheduler.await(acquisition.outcome);
                } catch (InterruptedException e) {
                    if (acquisition.outcome.complete(Optional.empty())) {
                        throw e;
                    }
                    Thread.currentThread().interrupt();
                }
                return finish(acquisition);
            } catch (Error thrown) {
                abort(acquisition);
                throw thrown;
            }
        }

        /**
         * Blocks until the lock is acquired or the timeout expires. Ignores interrupts, but preserves the interrupt
         * flag.
         */
        Optional<AcquiredLockHandle> enterUninterruptibly(long timeoutNanos) {
            LockAcquisition acquisition = newAcquisition(ByteString.EMPTY, timeoutNanos);
            try {
                begin(acquisition);
                return finish(acquisition);
            } catch (Error thrown) {
                abort(acquisition);
                throw thrown;
            }
        }

        /**
         * Acquires the lock asynchronously, without a timeout. The application can abort by completing or canceling the
         * future.
         */
        CompletableFuture<Hold> enterAsync(ByteString value) {
            return enterAsync(value, LockAcquisition.FOREVER, Optional::orElseThrow);
        }

        /** Acquires the lock asynchronously. The future completes with an empty result if the timeout expires. */
        CompletableFuture<Optional<Hold>> enterAsync(ByteString value, Duration timeout) {
            return enterAsync(value, nanosOf(timeout), hold -> hold.map(Hold.class::cast));
        }

        private <T> CompletableFuture<T> enterAsync(
                ByteString value, long timeoutNanos, Function<Optional<AcquiredLockHandle>, T> result) {
            LockAcquisition acquisition = newAcquisition(value, timeoutNanos);
            CompletableFuture<Optional<AcquiredLockHandle>> held = scheduler.map(acquisition.outcome, this::holdOf);
            try {
                CompletableFuture<T> shown =
                        scheduler.forApplication(scheduler.map(held, result), () -> discard(acquisition, held));
                begin(acquisition);
                return shown;
            } catch (Error thrown) {
                discard(acquisition, held);
                throw thrown;
            }
        }

        /**
         * Cancels an acquisition whose result can no longer be delivered to the application, and releases the lock if
         * it was already acquired. Idempotent.
         */
        private void discard(LockAcquisition acquisition, CompletableFuture<Optional<AcquiredLockHandle>> held) {
            acquisition.outcome.cancel(false);
            scheduler.whenDone(held, () -> {
                if (held.isCompletedExceptionally()) {
                    abort(acquisition);
                } else if (held.join().isPresent()) {
                    var unused = held.join().get().giveUp();
                }
            });
        }

        private LockAcquisition newAcquisition(ByteString value, long timeoutNanos) {
            return new LockAcquisition(admission, value, timeoutNanos, keeper, requests, scheduler, claims);
        }

        private void begin(LockAcquisition acquisition) {
            var unused = acquisition.outcome.whenComplete((won, failure) -> waiters.decrementAndGet());
            waiters.incrementAndGet();
            var unusedOutcome = requests.traces().of(RequestObserver.Kind.LOCK, () -> {
                acquisition.begin();
                return acquisition.outcome;
            });
        }

        private Optional<AcquiredLockHandle> finish(LockAcquisition acquisition) {
            return holdOf(scheduler.join(acquisition.outcome));
        }

        private Optional<AcquiredLockHandle> holdOf(Optional<LockAcquisition.Won> outcome) {
            return outcome.map(won -> {
                AcquiredLockHandle hold = new AcquiredLockHandle(
                        won, scheduler, requests.timeout(), holders::decrementAndGet, reason -> onLoss(won, reason));
                holders.incrementAndGet();
                return hold;
            });
        }

        /**
         * Aborts an acquisition after an error. If the lock was already acquired, its key is deleted, because the
         * caller will never release it.
         */
        private void abort(LockAcquisition acquisition) {
            acquisition.outcome.complete(Optional.empty());
            if (!acquisition.outcome.isCompletedExceptionally()
                    && acquisition.outcome.join().isPresent()) {
                var unused = acquisition.outcome.join().get().claim().withdraw();
            }
        }

        private void onLoss(LockAcquisition.Won won, String reason) {
            lostHolds.incrementAndGet();
            LOG.warn(
                    "the hold of {} with token {} is lost: {}",
                    LockAndMapKeyNaming.quote(queue.key()),
                    won.token(),
                    reason);
        }
    }
}
