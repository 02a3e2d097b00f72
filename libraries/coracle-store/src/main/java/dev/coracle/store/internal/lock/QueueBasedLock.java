package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.store.FencedLock;
import dev.coracle.store.Hold;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import org.jspecify.annotations.Nullable;

/** Implements {@link FencedLock} as a queue of keys, and makes it reentrant per thread. */
final class QueueBasedLock implements FencedLock {
    private final LockManager.AcquisitionQueue contest;
    private final ReentrantHoldCounts threads;

    /**
     * For a read lock, the key range of the matching write lock, and vice versa. Null for a plain lock. If a thread has
     * acquired both locks, the store contains only its key for the write lock.
     */
    private final @Nullable Span otherHalf;

    private final boolean forReaders;

    QueueBasedLock(LockManager.AcquisitionQueue contest, ReentrantHoldCounts threads) {
        this(contest, threads, null, false);
    }

    private QueueBasedLock(
            LockManager.AcquisitionQueue contest,
            ReentrantHoldCounts threads,
            @Nullable Span otherHalf,
            boolean forReaders) {
        this.contest = contest;
        this.threads = threads;
        this.otherHalf = otherHalf;
        this.forReaders = forReaders;
    }

    static QueueBasedLock forReaders(LockManager.AcquisitionQueue contest, ReentrantHoldCounts threads, Span writers) {
        return new QueueBasedLock(contest, threads, writers, true);
    }

    static QueueBasedLock forWriters(LockManager.AcquisitionQueue contest, ReentrantHoldCounts threads, Span readers) {
        return new QueueBasedLock(contest, threads, readers, false);
    }

    @Override
    public Hold acquire() throws InterruptedException {
        return contest.enter(ByteString.EMPTY, LockAcquisition.FOREVER).orElseThrow();
    }

    @Override
    public Optional<Hold> tryAcquire(Duration timeout) throws InterruptedException {
        return contest.enter(ByteString.EMPTY, LockManager.nanosOf(timeout)).map(Hold.class::cast);
    }

    @Override
    public CompletableFuture<Hold> acquireAsync() {
        return contest.enterAsync(ByteString.EMPTY);
    }

    @Override
    public CompletableFuture<Optional<Hold>> tryAcquireAsync(Duration timeout) {
        return contest.enterAsync(ByteString.EMPTY, timeout);
    }

    @Override
    public Optional<Hold> currentHold() {
        return threads.of(contest.queue).map(Hold.class::cast);
    }

    @Override
    public void lock() {
        var unused = maybeReenter() || maybeOwn(contest.enterUninterruptibly(LockAcquisition.FOREVER));
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
        var unused = lockWithin(LockAcquisition.FOREVER);
    }

    @Override
    public boolean tryLock() {
        return maybeReenter() || maybeOwn(contest.enterUninterruptibly(0));
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        return lockWithin(LockManager.nanosOf(Duration.ofNanos(unit.toNanos(time))));
    }

    private boolean lockWithin(long timeoutNanos) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        return maybeReenter() || maybeOwn(contest.enter(ByteString.EMPTY, timeoutNanos));
    }

    private boolean maybeReenter() {
        Optional<AcquiredLockHandle> own = threads.of(contest.queue);
        if (own.isEmpty()) {
            own = ofOtherHalf();
            if (own.isPresent() && !forReaders) {
                throw new IllegalMonitorStateException("this thread has the read lock, so it would wait for itself at "
                        + this + "; unlock the read lock first");
            }
        }
        if (own.isPresent() && !own.get().isValid()) {
            throw own.get().lostException();
        }
        own.ifPresent(hold -> threads.enter(contest.queue, hold));
        return own.isPresent();
    }

    private Optional<AcquiredLockHandle> ofOtherHalf() {
        return otherHalf == null ? Optional.empty() : threads.of(otherHalf);
    }

    private boolean maybeOwn(Optional<AcquiredLockHandle> hold) {
        if (hold.isPresent()) {
            try {
                threads.enter(contest.queue, hold.get());
            } catch (OutOfMemoryError noMemory) {
                // Recording this thread as the lock's owner has failed, so no thread could ever unlock it. Release the
                // lock now.
                hold.get().release();
                throw noMemory;
            }
        }
        return hold.isPresent();
    }

    @Override
    public void unlock() {
        AcquiredLockHandle hold = threads.of(contest.queue)
                .orElseThrow(() -> new IllegalMonitorStateException("this thread has not locked " + this));
        boolean stillNeeded = ofOtherHalf().isPresent();
        if (threads.leave(contest.queue) && !stillNeeded) {
            hold.close();
        } else if (!hold.isValid()) {
            throw hold.lostException();
        }
    }

    @Override
    public Condition newCondition() {
        throw new UnsupportedOperationException("a FencedLock has no conditions; watch a map instead");
    }

    @Override
    public String toString() {
        return "the lock " + LockAndMapKeyNaming.quote(contest.queue.key());
    }
}
