package dev.coracle.node.internal.propose;

import dev.coracle.node.internal.request.Request;
import dev.coracle.raft.Check;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The requests whose entries are in the log, or were, and are not applied yet. They outlive leadership: only what is
 * applied at its index decides whether an entry is done or lost.
 */
public final class PendingProposals {
    /** Ascending by index. */
    private final ArrayDeque<Request.Replicated<?>> current = new ArrayDeque<>();

    /**
     * Requests of an earlier leadership whose places were taken by newer ones in this node's own log. Another node's log
     * may still hold their entries and win, so they are not lost before something is applied there.
     */
    private final List<Request.Replicated<?>> overtaken = new ArrayList<>();

    private final Consumer<Request.Replicated<?>> lost;

    /** @param lost is shown each request in whose place another entry was applied */
    public PendingProposals(Consumer<Request.Replicated<?>> lost) {
        this.lost = lost;
    }

    /** Adds a request that has its place. */
    public void add(Request.Replicated<?> request) {
        Request.Replicated<?> last = current.peekLast();
        while (last != null && last.index() >= request.index()) {
            overtaken.add(current.removeLast());
            last = current.peekLast();
        }
        current.addLast(request);
    }

    /** Removes and returns the request for the entry that is committed at its place; the others there are lost. */
    public Request.@Nullable Replicated<?> take(long term, long index) {
        Request.Replicated<?> found = null;
        Request.Replicated<?> first = current.peekFirst();
        if (first != null && first.index() <= index) {
            Check.that(first.index() == index, "index %d is applied, %d was not", index, first.index());
            current.removeFirst();
            found = matches(first, term) ? first : null;
        }
        if (!overtaken.isEmpty()) {
            for (Iterator<Request.Replicated<?>> i = overtaken.iterator(); i.hasNext(); ) {
                Request.Replicated<?> request = i.next();
                if (request.index() <= index) {
                    i.remove();
                    found = matches(request, term) ? request : found;
                }
            }
        }
        return found;
    }

    /** Removes the requests up to {@code index}, whose entries a snapshot has swallowed. */
    void skipTo(long index, Consumer<Request.Replicated<?>> skipped) {
        Request.Replicated<?> first = current.peekFirst();
        while (first != null && first.index() <= index) {
            skipped.accept(current.removeFirst());
            first = current.peekFirst();
        }
        for (Iterator<Request.Replicated<?>> i = overtaken.iterator(); i.hasNext(); ) {
            Request.Replicated<?> request = i.next();
            if (request.index() <= index) {
                i.remove();
                skipped.accept(request);
            }
        }
    }

    private boolean matches(Request.Replicated<?> request, long term) {
        if (request.term() == term) {
            return true;
        }
        lost.accept(request);
        return false;
    }

    /** The number of requests, those included whose deadline has passed. */
    public int size() {
        return current.size() + overtaken.size();
    }
}
