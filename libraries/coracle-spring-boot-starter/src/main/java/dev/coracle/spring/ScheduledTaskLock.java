package dev.coracle.spring;

import com.google.protobuf.ByteString;
import dev.coracle.store.Compare;
import dev.coracle.store.Keys;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import net.javacrumbs.shedlock.support.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acquires, extends and releases the ShedLock lock for one run of a scheduled task. The lock is a key in the key-value
 * store.
 *
 * <p>A write that has timed out may still be applied later, so each write is conditional. It succeeds only if the key
 * has not been re-created, so it cannot affect the lock of another run. Each value also contains a counter that an
 * update must increase, so a delayed update cannot overwrite a newer one from this run.
 */
final class ScheduledTaskLock {
    private static final Logger LOG = LoggerFactory.getLogger(StoreLockProvider.class);

    private final Keys keys;
    private final String key;
    private final Span span;
    private final LongSupplier nanoTime;
    private final String owner = Utils.getHostname() + " " + UUID.randomUUID();
    private final AtomicLong writes = new AtomicLong();
    private final RunningTaskCounter runs;
    private final AtomicBoolean ended = new AtomicBoolean();

    ScheduledTaskLock(Keys keys, String name, LongSupplier nanoTime, RunningTaskCounter runs) {
        this.runs = runs;
        this.keys = keys;
        this.nanoTime = nanoTime;
        key = "shedlock:" + name;
        span = Span.of(key);
    }

    Optional<SimpleLock> acquire(LockConfiguration times) {
        Op.Put put = nextPut(atMostFor(times));
        if (!runs.maybeBegin()) {
            return Optional.empty();
        }
        long sentNanos = nanoTime.getAsLong();
        Optional<SimpleLock> lock = Optional.empty();
        try {
            Result.Txn result = run("take", Op.when(Compare.absent(span)).then(put));
            if (result.succeeded()) {
                lock = new Held(times, result.revision(), sentNanos).ifInTime();
            }
            return lock;
        } catch (LockException e) {
            withdraw(put.value());
            throw e;
        } finally {
            if (lock.isEmpty()) {
                endRun();
            }
        }
    }

    private void endRun() {
        if (ended.compareAndSet(false, true)) {
            runs.end();
        }
    }

    /**
     * Tries once to delete the lock after an acquisition has failed with an unknown outcome. The task will not run, but
     * the store may have granted the lock anyway.
     */
    private void withdraw(ByteString value) {
        var unused = keys.txn(Op.when(Compare.value(span, value)).then(Op.delete(span)));
    }

    private Duration atMostFor(LockConfiguration times) {
        Duration duration = times.getLockAtMostFor();
        if (!isPositive(duration)) {
            throw new IllegalArgumentException("lockAtMostFor: " + duration + " of " + times.getName()
                    + " must be greater than 0; give more time than the task ever takes");
        }
        return duration;
    }

    private static boolean isPositive(Duration duration) {
        return duration.compareTo(Duration.ZERO) > 0;
    }

    private Op.Put nextPut(Duration ttl) {
        return Op.put(key, owner + " " + HexFormat.of().toHexDigits(writes.incrementAndGet()))
                .withTtl(ttl);
    }

    private Result.Txn run(String action, Op.Txn txn) {
        try {
            return keys.txn(txn).join();
        } catch (CompletionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new LockException("could not " + action + " the lock " + key + ": " + cause.getMessage(), cause);
        }
    }

    /**
     * A ShedLock lock that the store has granted. Its {@code lockAtMostFor} and {@code lockAtLeastFor} are measured
     * from when the request was sent. The store starts its own timer later, so the lock never expires in the store
     * before it expires locally.
     */
    private final class Held extends AbstractSimpleLock {
        private final long createRevision;
        private final long sentNanos;

        Held(LockConfiguration times, long createRevision, long sentNanos) {
            super(times);
            this.createRevision = createRevision;
            this.sentNanos = sentNanos;
        }

        /**
         * Returns this lock if it is still valid. Returns empty if the store's response arrived only after
         * {@code lockAtMostFor} had passed, because another process may hold the lock by now.
         */
        Optional<SimpleLock> ifInTime() {
            if (isPositive(restOf(lockConfiguration.getLockAtMostFor()))) {
                return Optional.of(this);
            }
            LOG.warn(
                    "the lock {} is not used: the store confirmed it only after its lockAtMostFor of {}",
                    key,
                    lockConfiguration.getLockAtMostFor());
            return Optional.empty();
        }

        @Override
        protected Optional<SimpleLock> doExtend(LockConfiguration times) {
            Duration atMostFor = atMostFor(times);
            long nowNanos = nanoTime.getAsLong();
            // Check with the local clock that the lock has not expired. The store may keep the key slightly longer, but
            // ShedLock requires that an expired lock cannot be extended.
            Optional<SimpleLock> extended = isPositive(restOf(lockConfiguration.getLockAtMostFor()))
                            && run("extend", keepFor(atMostFor)).succeeded()
                    ? new Held(times, createRevision, nowNanos).ifInTime()
                    : Optional.empty();
            if (extended.isEmpty()) {
                endRun();
            }
            return extended;
        }

        @Override
        protected void doUnlock() {
            runs.release(() -> {
                try {
                    release();
                } finally {
                    endRun();
                }
            });
        }

        private void release() {
            Duration rest = restOf(lockConfiguration.getLockAtLeastFor());
            Op.Txn release = isPositive(rest) ? keepFor(rest) : Op.when(isOwn()).then(Op.delete(span));
            if (!run("release", release).succeeded()) {
                LOG.warn(
                        "the lock {} expired before its task finished, so another process may have run the task"
                                + " meanwhile; raise its lockAtMostFor of {}",
                        key,
                        lockConfiguration.getLockAtMostFor());
            }
        }

        private Op.Txn keepFor(Duration ttl) {
            Op.Put put = nextPut(ttl);
            Compare isNewer = new Compare(span, Compare.Target.VALUE, Compare.Relation.LESS, 0, put.value());
            return Op.when(isOwn(), isNewer).then(put);
        }

        private Compare isOwn() {
            return Compare.createRevision(span, createRevision);
        }

        private Duration restOf(Duration duration) {
            return duration.minusNanos(nanoTime.getAsLong() - sentNanos);
        }
    }
}
