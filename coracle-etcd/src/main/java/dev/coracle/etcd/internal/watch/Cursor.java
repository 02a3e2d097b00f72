package dev.coracle.etcd.internal.watch;

import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Span;
import dev.coracle.store.internal.member.ChangeFeed;
import dev.coracle.store.internal.model.EventScan;
import dev.coracle.store.internal.model.History;
import dev.coracle.store.internal.model.Reader;
import dev.coracle.store.internal.model.State;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A span and its next revision. It has no queue: it reads the history when its stream has room, and waits when it has reached
 * the end. Confined to one event loop, except for the wake-up.
 */
public final class Cursor {
    /** A page ends with the revision that takes it beyond one of these. */
    private static final long PAGE_BYTES = 256 << 10;

    private static final int PAGE_VISITS = 4096;

    /**
     * What a cursor has before it.
     *
     * @param revisions the history's own lists of the revisions that have an event in the span, with all their other events
     * @param next the revision after the page
     */
    public record Page(List<List<Event>> revisions, History history, long next) {}

    private final ChangeFeed feed;
    private final Span span;
    private final long floor;
    private final Executor loop;
    private final Runnable onWake;

    private long next;

    /** Ends the wait; null while there is none. */
    private @Nullable Runnable wait;

    /** Up to which revision the last wait has seen no event, or -1 if it has not ended. Written by the applier. */
    private volatile long quietRevision = -1;

    /**
     * A cursor that has not read yet.
     *
     * @param now the state in which the cursor is created
     * @param onWake runs on the loop when a wait has ended
     */
    public Cursor(ChangeFeed feed, Span span, long start, State now, Executor loop, Runnable onWake) {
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

    /** Whether it has read all its events up to a state that was taken from the feed before this call. */
    boolean hasReached(State state) {
        return isWaiting() || position() > state.revision();
    }

    public boolean isWaiting() {
        return wait != null && quietRevision < 0;
    }

    private long position() {
        return Math.max(next, quietRevision + 1);
    }

    /** Reads a page, no further than a state, and stays where it is. Returns null if the history no longer has the next revision. */
    public @Nullable Page read(State newest) {
        next = position();
        History history = feed.stateFor(next, floor, newest).history();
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

    /** Passes the revisions before this one. A cursor moves only once their events have been sent, so it leaves no gap. */
    public void moveTo(long revision) {
        next = revision;
    }

    /** The most that an event takes in a response. */
    static long bytesOf(Event event) {
        KeyValue previous = event.previous();
        return Reader.replyBytes(event.entry()) + (previous == null ? 0 : Reader.replyBytes(previous));
    }

    /** After it has passed a page, waits for the next event. Returns false if there may be more to read already. */
    public boolean maybeWait() {
        quietRevision = -1;
        wait = feed.await(span, next, quiet -> {
            quietRevision = quiet;
            loop.execute(onWake);
        });
        return wait != null;
    }

    /** Ends a wait. A wake-up may still be on its way. */
    public void close() {
        if (wait != null) {
            wait.run();
        }
    }
}
