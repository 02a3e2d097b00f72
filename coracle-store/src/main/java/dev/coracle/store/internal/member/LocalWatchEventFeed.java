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
 * Gives watches that are served inside a member's process access to its history. They wait without a deadline, and the
 * caller must limit their number. Thread-safe.
 *
 * <p>A watch reads an event shortly after it is woken. The states from just before a compaction are therefore kept for
 * a second or two, so that a compaction in that interval does not end a watch that was up to date.
 */
public final class LocalWatchEventFeed {
    private static final long KEEP_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int MAX_KEPT = 16;

    /**
     * The maximum heap usage of the states that are retained from before recent compactions. The most recently retained
     * state does not count toward this limit.
     */
    private static final long MAX_KEPT_BYTES = 4 << 20;

    /**
     * The maximum number of past events that {@link #await} examines. The limit exists because that method holds this
     * object's lock, which may block the applier thread.
     */
    private static final int MAX_COMPARED = 1024;

    private final KeyChangeWaiters waiters;
    private final LockQueueIndex queues;

    /** The states before the latest compactions, oldest first. Guarded by this, like the fields below. */
    private final Deque<StoreState> kept = new ArrayDeque<>();

    /** The number of states that have been retained since expired states were last released. */
    private int fresh;

    private long sweptNanos;

    LocalWatchEventFeed(StoreState state, long nowNanos) {
        waiters = new KeyChangeWaiters(state);
        queues = new LockQueueIndex(() -> state().history(), nowNanos);
        sweptNanos = nowNanos;
    }

    /** Returns the latest state. The listeners for all of its events have already been called. */
    public StoreState state() {
        return waiters.state();
    }

    public LockQueueIndex queues() {
        return queues;
    }

    /**
     * Returns a state from which a watch can read the events of a revision. If the revision was compacted just now,
     * this is a state retained from before the compaction. Otherwise it is {@code newest}.
     *
     * @param floor the oldest revision that the history had when the watch started; earlier revisions are never served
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
     * @param listener called once, on the applier thread, with the revision up to which the range had no event; an
     *     exception from it stops the member
     * @return an action that cancels the wait, or null if such an event may exist already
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

    /** Releases the expired states from before recent compactions, and the unused indexes of lock queues. */
    void sweep(long nowNanos) {
        sweepStates(nowNanos);
        queues.sweep(nowNanos);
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
