package dev.coracle.etcd.internal.watch;

import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Span;
import dev.coracle.store.internal.member.LocalWatchEventFeed;
import dev.coracle.store.internal.model.ReadAndConditionExecutor;
import dev.coracle.store.internal.model.RevisionHistory;
import dev.coracle.store.internal.model.StoreState;
import dev.coracle.store.internal.model.WatchHistoryScan;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A watch's position in the store's event history, which consists of a key range and the next revision to read. Events
 * are not queued per watch. Instead, the cursor reads the history when its stream can send, and waits for new events
 * when it reaches the end. Confined to one event loop, except that the wait is ended by another thread.
 */
public final class WatchHistoryCursor {
    /**
     * The size of events, in bytes, after which one read of the history stops. The read still completes the current
     * revision. {@code PAGE_VISITS} likewise limits how much of the history one read examines.
     */
    private static final long PAGE_BYTES = 256 << 10;

    private static final int PAGE_VISITS = 4096;

    /**
     * The result of one read of the event history.
     *
     * @param revisions the events of each revision that affects the key range; the lists are not copied or filtered, so
     *     they may include events outside the range
     * @param next the first revision that this read did not cover
     */
    public record Page(List<List<Event>> revisions, RevisionHistory history, long next) {}

    private final LocalWatchEventFeed feed;
    private final Span span;
    private final long floor;
    private final Executor loop;
    private final Runnable onWake;

    private long next;

    /** The action that stops this cursor's wait for new events, or null if the cursor is not waiting. */
    private @Nullable Runnable wait;

    /**
     * A revision to which this cursor may skip, because its last wait for events saw no change to the watched keys up
     * to that revision. The value is -1 during a wait. Written by the thread that applies log entries.
     */
    private volatile long quietRevision = -1;

    /**
     * Creates a cursor at the revision {@code start}.
     *
     * @param now the store's state when the cursor is created
     * @param onWake runs on the event loop when a wait has ended
     */
    public WatchHistoryCursor(
            LocalWatchEventFeed feed, Span span, long start, StoreState now, Executor loop, Runnable onWake) {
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
     * Checks whether this cursor has read all events in its key range, up to the revision of {@code state}. The caller
     * must already have obtained {@code state} from the cursor's event feed.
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
     * Reads the next page of events without advancing the cursor. Reads no further than the revision of {@code newest}.
     * Returns null if the cursor's next revision has been compacted.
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
        WatchHistoryScan scan = new WatchHistoryScan(history, span);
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
        return ReadAndConditionExecutor.replyBytes(event.entry())
                + (previous == null ? 0 : ReadAndConditionExecutor.replyBytes(previous));
    }

    /**
     * Starts waiting for the next event in the cursor's key range. Call this after advancing the cursor past the events
     * that were read. Returns false, and does not wait, if more events may already be available.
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
