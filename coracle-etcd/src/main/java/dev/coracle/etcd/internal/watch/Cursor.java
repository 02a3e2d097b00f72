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

    /** The events of whole revisions, with their previous entries, and the history that they are from. */
    public record Page(List<Event> events, History history) {}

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

    /** Reads on, no further than a state. Returns null if the history no longer has the next revision. */
    public @Nullable Page read(State newest) {
        next = position();
        History history = feed.stateFor(next, floor, newest).history();
        if (next < history.oldest()) {
            return null;
        }
        List<Event> events = new ArrayList<>();
        long bytes = 0;
        EventScan scan = new EventScan(history, span);
        for (int visits = 0; next <= history.newest() && bytes < PAGE_BYTES && visits < PAGE_VISITS; next++) {
            List<Event> candidates = scan.eventsAt(next);
            visits += Math.max(1, candidates.size());
            for (Event event : candidates) {
                if (span.contains(event.entry().key())) {
                    events.add(history.visible(event));
                    bytes += bytesOf(event);
                }
            }
        }
        return new Page(events, history);
    }

    /** The most that an event takes in a response. */
    static long bytesOf(Event event) {
        KeyValue previous = event.previous();
        return Reader.replyBytes(event.entry()) + (previous == null ? 0 : Reader.replyBytes(previous));
    }

    /** After a read, waits for the next event. Returns false if there may be more to read already. */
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
