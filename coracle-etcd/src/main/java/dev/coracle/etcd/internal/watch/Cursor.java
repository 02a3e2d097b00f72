package dev.coracle.etcd.internal.watch;

import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Span;
import dev.coracle.store.internal.member.ChangeFeed;
import dev.coracle.store.internal.model.EventScan;
import dev.coracle.store.internal.model.ReadEvaluator;
import dev.coracle.store.internal.model.RevisionHistory;
import dev.coracle.store.internal.model.StoreState;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A watch's position in the event history: a key range and the next revision to read. A cursor has no queue. It reads
 * the history when its stream can send, and waits when it reaches the end. Confined to one event loop, except for the
 * wake-up.
 */
public final class Cursor {
    /** A page ends with the revision that exceeds this size limit or the following limit on visits. */
    private static final long PAGE_BYTES = 256 << 10;

    private static final int PAGE_VISITS = 4096;

    /**
     * The next portion of the history for a cursor to deliver.
     *
     * @param revisions the history's own event lists for the revisions that affect the key range, including their
     *     events outside the range
     * @param next the revision after the page
     */
    public record Page(List<List<Event>> revisions, RevisionHistory history, long next) {}

    private final ChangeFeed feed;
    private final Span span;
    private final long floor;
    private final Executor loop;
    private final Runnable onWake;

    private long next;

    /** The action that cancels the current wait, or null if the cursor is not waiting. */
    private @Nullable Runnable wait;

    /**
     * The revision up to which the last wait saw no event, or -1 if that wait has not ended. Written by the thread that
     * applies entries.
     */
    private volatile long quietRevision = -1;

    /**
     * Creates a cursor at the revision {@code start}.
     *
     * @param now the store's state when the cursor is created
     * @param onWake runs on the event loop when a wait has ended
     */
    public Cursor(ChangeFeed feed, Span span, long start, StoreState now, Executor loop, Runnable onWake) {
        this.feed = feed;
        this.span = span;
        this.loop = loop;
        this.onWake = onWake;
        next = start;
        floor = now.history().oldest();
    }

    public Span span() {
        return span;
    }

    /**
     * Checks whether this cursor has read all its events up to a state. The state must have been taken from the feed
     * before this call.
     */
    boolean hasReached(StoreState state) {
        return isWaiting() || position() > state.revision();
    }

    public boolean isWaiting() {
        return wait != null && quietRevision < 0;
    }

    private long position() {
        return Math.max(next, quietRevision + 1);
    }

    /**
     * Reads the next page up to the given state, without advancing the cursor. Returns null if the history no longer
     * has the next revision.
     */
    public @Nullable Page read(StoreState newest) {
        next = position();
        RevisionHistory history = feed.stateFor(next, floor, newest).history();
        if (next < history.oldest()) {
            return null;
        }
        List<List<Event>> revisions = new ArrayList<>();
        long bytes = 0;
        long revision = next;
        EventScan scan = new EventScan(history, span);
        for (int visits = 0; revision <= history.newest() && bytes < PAGE_BYTES && visits < PAGE_VISITS; revision++) {
            List<Event> events = scan.eventsAt(revision);
            visits += Math.max(1, events.size());
            long bytesBefore = bytes;
            for (int i = 0; i < events.size() && bytes < PAGE_BYTES; i++) {
                bytes += span.contains(events.get(i).entry().key()) ? bytesOf(events.get(i)) : 0;
            }
            if (bytes > bytesBefore) {
                revisions.add(events);
            }
        }
        return new Page(revisions, history, revision);
    }

    /**
     * Advances the cursor to a revision. Call this only after all earlier events have been sent, so that none is
     * skipped.
     */
    public void moveTo(long revision) {
        next = revision;
    }

    /** Returns an upper bound for an event's size in a response. */
    static long bytesOf(Event event) {
        KeyValue previous = event.previous();
        return ReadEvaluator.replyBytes(event.entry()) + (previous == null ? 0 : ReadEvaluator.replyBytes(previous));
    }

    /**
     * Starts waiting for the next event, after the cursor has moved past a page. Returns false if more events may
     * already be available.
     */
    public boolean maybeWait() {
        quietRevision = -1;
        wait = feed.await(span, next, quiet -> {
            quietRevision = quiet;
            loop.execute(onWake);
        });
        return wait != null;
    }

    /** Cancels the current wait. A wake-up that is already in flight may still arrive. */
    public void close() {
        if (wait != null) {
            wait.run();
        }
    }
}
