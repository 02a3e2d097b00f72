package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.store.Election;
import dev.coracle.store.FencedLock;
import dev.coracle.store.Keys;
import dev.coracle.store.Span;
import dev.coracle.store.StoreActivity;
import dev.coracle.store.StoreStatus;
import dev.coracle.store.internal.client.Cluster;
import dev.coracle.store.internal.client.Logging;
import dev.coracle.store.internal.client.Requests;
import dev.coracle.store.internal.client.Scheduler;
import dev.coracle.store.internal.client.Watches;
import dev.coracle.store.internal.model.Names;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The locks and elections of one process. Thread-safe. */
public final class Locks {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    /** Longer timeouts count as this one, so that no arithmetic overflows. */
    private static final Duration MAX_TIMEOUT = Duration.ofDays(36_500);

    private final Requests requests;
    private final Scheduler scheduler;
    private final LeaseKeeper keeper;
    private final ThreadHolds threadHolds = new ThreadHolds();
    private final AtomicLong claims = new AtomicLong();
    private final AtomicInteger holders = new AtomicInteger();
    private final AtomicInteger waiters = new AtomicInteger();
    private final AtomicLong lostHolds = new AtomicLong();

    public Locks(Requests requests, Cluster cluster, Scheduler scheduler, Duration leaseTtl) {
        this.requests = requests;
        this.scheduler = scheduler;
        keeper = new LeaseKeeper(requests, cluster, scheduler, leaseTtl);
    }

    /** The lock whose keys are below {@code name/}. */
    public FencedLock lock(String name) {
        return new QueuedLock(new Contest(name), threadHolds);
    }

    public Election election(String name, Keys keys, Watches watches) {
        return new QueuedElection(new Contest(name), keys, watches, scheduler);
    }

    public StoreActivity activity(@Nullable StoreStatus status) {
        return new StoreActivity(holders.get(), waiters.get(), lostHolds.get(), status);
    }

    /** Gives up all holds. */
    public CompletableFuture<?> close(Duration timeout) {
        return keeper.close(timeout);
    }

    static long nanosOf(Duration timeout) {
        return timeout.isNegative() ? 0 : (timeout.compareTo(MAX_TIMEOUT) > 0 ? MAX_TIMEOUT : timeout).toNanos();
    }

    /** The queue of one name. */
    final class Contest {
        final Span queue;

        private Contest(String name) {
            queue = Span.prefix(Names.utf8("name", name + "/"));
        }

        /** Waits for the turn of a new key with a value. */
        Optional<QueuedHold> enter(ByteString value, long timeoutNanos) throws InterruptedException {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            Acquisition acquisition = newAcquisition(value, timeoutNanos);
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

        /** The same, but an interrupt is kept for later. */
        Optional<QueuedHold> enterUninterruptibly(long timeoutNanos) {
            Acquisition acquisition = newAcquisition(ByteString.EMPTY, timeoutNanos);
            try {
                begin(acquisition);
                return finish(acquisition);
            } catch (Error thrown) {
                abort(acquisition);
                throw thrown;
            }
        }

        private Acquisition newAcquisition(ByteString value, long timeoutNanos) {
            return new Acquisition(queue, value, timeoutNanos, keeper, requests, scheduler, claims::incrementAndGet);
        }

        private void begin(Acquisition acquisition) {
            var unused = acquisition.outcome.whenComplete((won, failure) -> waiters.decrementAndGet());
            waiters.incrementAndGet();
            acquisition.begin();
        }

        private Optional<QueuedHold> finish(Acquisition acquisition) {
            return scheduler.join(acquisition.outcome).map(won -> {
                QueuedHold hold = new QueuedHold(won, scheduler, requests.timeout(), reason -> onEnd(won, reason));
                holders.incrementAndGet();
                return hold;
            });
        }

        /** The caller gets an error and no hold, so its key must not stay. */
        private void abort(Acquisition acquisition) {
            acquisition.outcome.complete(Optional.empty());
            if (!acquisition.outcome.isCompletedExceptionally()
                    && acquisition.outcome.join().isPresent()) {
                var unused = acquisition.outcome.join().get().claim().withdraw();
            }
        }

        private void onEnd(Acquisition.Won won, Optional<String> lossReason) {
            holders.decrementAndGet();
            lossReason.ifPresent(reason -> {
                lostHolds.incrementAndGet();
                LOG.warn("the hold of {} with token {} is lost: {}", Names.quote(queue.key()), won.token(), reason);
            });
        }
    }
}
