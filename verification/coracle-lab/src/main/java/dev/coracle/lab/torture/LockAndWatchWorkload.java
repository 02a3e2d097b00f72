package dev.coracle.lab.torture;

import com.google.protobuf.ByteString;
import dev.coracle.lab.torture.ClusterTortureRun.Check;
import dev.coracle.store.Hold;
import dev.coracle.store.HoldLostException;
import dev.coracle.store.Span;
import dev.coracle.store.Store;
import dev.coracle.store.Watch;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * A workload in which one store client has thousands of waiters queued on one lock, and thousands of watches on key
 * ranges that never change.
 */
final class LockAndWatchWorkload implements AutoCloseable {
    private static final String LOCK = "crowd";
    private static final int WAITERS = 2000;
    private static final int WATCHES = 5000;

    /**
     * How long each waiter holds the lock. The delay limits the write rate. Faster writes would push events out of the
     * store's bounded history before a paused watcher could read them.
     */
    private static final int HOLD_MILLIS = 20;

    private final Store store;
    private final LockOwnershipHistory holds;
    private final List<RepeatingTaskThread> waiters = new ArrayList<>();
    private final List<Watch> watches = new ArrayList<>();
    private final AtomicLong handovers = new AtomicLong();

    LockAndWatchWorkload(List<String> addresses, LockOwnershipHistory holds) {
        this.store = Store.connect(addresses);
        this.holds = holds;
    }

    void start() {
        long from = MapAndCounterWorkload.revision(store) + 1;
        for (int i = 0; i < WATCHES; i++) {
            // Watch a range whose start and end keys have no common prefix. To match an event against such a watch, the
            // store must do a range search, which is its most expensive lookup.
            Span range = new Span(ByteString.copyFromUtf8("x" + i), ByteString.copyFromUtf8("y"));
            watches.add(store.keys().watch(range, from, events -> {}));
        }
        for (int i = 0; i < WAITERS; i++) {
            waiters.add(RepeatingTaskThread.start(LOCK, this::takeTurn));
        }
    }

    private void takeTurn() throws InterruptedException {
        try (Hold hold = store.lock(LOCK).acquire()) {
            long beginNanos = System.nanoTime();
            Thread.sleep(HOLD_MILLIS);
            long endNanos = System.nanoTime();
            if (hold.isValid()) {
                holds.valid(LOCK, "the crowd", hold.token(), beginNanos, endNanos);
                handovers.incrementAndGet();
            }
        } catch (HoldLostException e) {
            // The waiter's lease expired, because the cluster was unavailable for longer than the lease TTL. Ignore the
            // exception: the waiter will try to acquire the lock again.
        }
    }

    long handovers() {
        return handovers.get();
    }

    /**
     * Checks that all lock waiters and watches are still running after the injected faults.
     *
     * @param moves whether the lock was still passing from one waiter to the next after the last fault
     */
    Check outlastsTheFaults(boolean moves) {
        List<String> violations = new ArrayList<>(moves ? List.of() : List.of("the queue stands still"));
        Stream.concat(
                        waiters.stream().map(RepeatingTaskThread::ended),
                        watches.stream().map(Watch::ended))
                .filter(CompletableFuture::isDone)
                .forEach(ended -> violations.add("a waiter or a watch has ended: "
                        + ended.handle((result, failure) -> String.valueOf(failure))
                                .join()));
        return Check.of("a crowd keeps waiting and watching", handovers.get(), "handovers", violations);
    }

    @Override
    public void close() {
        waiters.forEach(RepeatingTaskThread::stop);
        store.close();
    }
}
