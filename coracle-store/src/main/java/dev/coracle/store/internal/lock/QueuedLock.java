package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.store.FencedLock;
import dev.coracle.store.Hold;
import dev.coracle.store.internal.model.Names;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;

/** The implementation of {@link FencedLock}. */
final class QueuedLock implements FencedLock {
    private final Locks.Contest contest;
    private final ThreadHolds threads;

    QueuedLock(Locks.Contest contest, ThreadHolds threads) {
        this.contest = contest;
        this.threads = threads;
    }

    @Override
    public Hold acquire() throws InterruptedException {
        return contest.enter(ByteString.EMPTY, Acquisition.FOREVER).orElseThrow();
    }

    @Override
    public Optional<Hold> tryAcquire(Duration timeout) throws InterruptedException {
        return contest.enter(ByteString.EMPTY, Locks.nanosOf(timeout)).map(Hold.class::cast);
    }

    @Override
    public Optional<Hold> currentHold() {
        return threads.of(contest.queue).map(Hold.class::cast);
    }

    @Override
    public void lock() {
        var unused = maybeReenter() || maybeOwn(contest.enterUninterruptibly(Acquisition.FOREVER));
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
        var unused = lockWithin(Acquisition.FOREVER);
    }

    @Override
    public boolean tryLock() {
        return maybeReenter() || maybeOwn(contest.enterUninterruptibly(0));
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        return lockWithin(Locks.nanosOf(Duration.ofNanos(unit.toNanos(time))));
    }

    private boolean lockWithin(long timeoutNanos) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        return maybeReenter() || maybeOwn(contest.enter(ByteString.EMPTY, timeoutNanos));
    }

    private boolean maybeReenter() {
        Optional<QueuedHold> own = threads.of(contest.queue);
        if (own.isPresent() && !own.get().isValid()) {
            throw own.get().lostException();
        }
        own.ifPresent(hold -> threads.enter(contest.queue, hold));
        return own.isPresent();
    }

    private boolean maybeOwn(Optional<QueuedHold> hold) {
        if (hold.isPresent()) {
            try {
                threads.enter(contest.queue, hold.get());
            } catch (OutOfMemoryError noMemory) {
                // No thread could ever unlock it.
                hold.get().release();
                throw noMemory;
            }
        }
        return hold.isPresent();
    }

    @Override
    public void unlock() {
        QueuedHold hold = threads.of(contest.queue)
                .orElseThrow(() -> new IllegalMonitorStateException("this thread has not locked " + this));
        if (threads.leave(contest.queue)) {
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
        return "the lock " + Names.quote(contest.queue.key());
    }
}
