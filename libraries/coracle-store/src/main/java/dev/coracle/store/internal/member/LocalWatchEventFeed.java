package dev.coracle.store.internal.member;

import dev.coracle.store.Event;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.RevisionHistory;
import dev.coracle.store.internal.model.StoreState;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Provides the store's change events to watches that run inside a member's process. Such watches wait for events
 * without a deadline, so the caller must limit their number. Thread-safe.
 *
 * <p>A watch is woken by an event, and reads the event a moment later. A compaction in between could remove the event,
 * and so end a watch that was not lagging. To prevent this, the store state from before each compaction is kept for a
 * second or two.
 */
public final class LocalWatchEventFeed {
    private static final long KEEP_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int MAX_KEPT = 16;

    /**
     * The heap limit for the old store states that are kept briefly after compactions. The newest of these states does
     * not count toward the limit.
     */
    private static final long MAX_KEPT_BYTES = 4 << 20;

    /**
     * The maximum number of past events that {@link #await} examines. The limit exists because that method holds this
     * object's lock, which may block the state machine's thread.
     */
    private static final int MAX_COMPARED = 1024;

    private final KeyChangeWaiters waiters;
    private final LockQueueIndex queues;

    /**
     * The store's state as it was just before each recent compaction, oldest first. This field and the fields below are
     * guarded by {@code this}.
     */
    private final Deque<StoreState> kept = new ArrayDeque<>();

    /**
     * The number of store states added to {@code kept} since the last periodic cleanup. The next cleanup retains these
     * states and releases the older ones.
     */
    private int fresh;

    private long sweptNanos;

    LocalWatchEventFeed(KeyChangeWaiters waiters, long nowNanos) {
        this.waiters = waiters;
        queues = new LockQueueIndex(() -> state().history(), nowNanos);
        sweptNanos = nowNanos;
    }

    /**
     * Returns the store's latest state. The listeners registered with {@link #await} have already been notified of all
     * events in that state.
     */
    public StoreState state() {
        return waiters.state();
    }

    public LockQueueIndex queues() {
        return queues;
    }

    /**
     * Returns a store state from which a watch can read the events of a revision. If a very recent compaction has
     * removed the revision, the result is the state from before that compaction. Otherwise the result is
     * {@code newest}.
     *
     * @param floor the oldest revision that was available when the watch started; the watch is never given earlier
     *     revisions
     */
    public StoreState stateFor(long revision, long floor, StoreState newest) {
        if (revision > newest.history().oldest()) {
            return newest;
        }
        synchronized (this) {
            for (StoreState state : kept) {
                long oldest = state.history().oldest();
                if (floor <= oldest
                        && oldest <= revision
                        && revision <= state.revision()
                        && state.revision() <= newest.revision()) {
                    return state;
                }
            }
        }
        return newest;
    }

    /**
     * Registers a listener for the first event in a key range at or after the given revision.
     *
     * @param listener called once, on the state machine's thread. Its argument is the last revision up to which the key
     *     range had no event. If the listener throws, the member stops
     * @return an action that unregisters the listener, or null if no listener was registered because a matching event
     *     may already exist
     */
    public synchronized @Nullable Runnable await(Span span, long revision, LongConsumer listener) {
        StoreState state = waiters.state();
        if (!isQuiet(state.history(), span, revision)) {
            return null;
        }
        KeyChangeWaiters.Wait wait = waiters.maybeAdd(List.of(span), state, (later, quiet) -> listener.accept(quiet));
        return wait == null ? null : () -> waiters.remove(wait);
    }

    private static boolean isQuiet(RevisionHistory history, Span span, long from) {
        if (from < history.oldest()) {
            return false;
        }
        int compared = 0;
        for (long revision = from; revision <= history.newest(); revision++) {
            for (Event event : history.eventsAt(revision)) {
                if (++compared > MAX_COMPARED || span.contains(event.entry().key())) {
                    return false;
                }
            }
        }
        return true;
    }

    synchronized void advance(StoreState next, List<Event> events) {
        StoreState before = waiters.state();
        if (next.history().oldest() > before.history().oldest()) {
            while (kept.size() == MAX_KEPT
                    || (!kept.isEmpty()
                            && before.history().droppedSince(kept.getFirst().history()) > MAX_KEPT_BYTES)) {
                kept.removeFirst();
            }
            kept.addLast(before);
            fresh = Math.min(fresh + 1, kept.size());
        }
        waiters.advance(next, events);
    }

    synchronized void replace(StoreState next) {
        kept.clear();
        waiters.replace(next);
    }

    /**
     * Releases the old store states that were kept after compactions and have expired. Also releases the indexes of
     * lock queues and key ranges that are no longer used.
     */
    void sweep(long nowNanos) {
        sweepStates(nowNanos);
        queues.sweep(nowNanos);
        waiters.sweep();
    }

    private synchronized void sweepStates(long nowNanos) {
        if (nowNanos - sweptNanos >= KEEP_NANOS) {
            while (kept.size() > fresh) {
                kept.removeFirst();
            }
            fresh = 0;
            sweptNanos = nowNanos;
        }
    }
}
