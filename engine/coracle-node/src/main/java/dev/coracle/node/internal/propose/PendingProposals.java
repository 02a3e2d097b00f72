package dev.coracle.node.internal.propose;

import dev.coracle.node.internal.request.NodeRequest;
import dev.coracle.raft.Check;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the requests whose entries were added to the log and are not yet committed. They stay here after a loss of
 * leadership, because only the entry committed at a request's index shows whether the request succeeded. Used only by
 * the node's event loop.
 */
public final class PendingProposals {
    /**
     * The pending requests in ascending order of log index, except those whose index was reused for a newer proposal.
     */
    private final ArrayDeque<NodeRequest.Replicated<?>> current = new ArrayDeque<>();

    /**
     * Requests from an earlier term whose indexes this node has reused for newer proposals. Another node may still hold
     * their entries and become leader, so they cannot be failed until an entry is committed at their index.
     */
    private final List<NodeRequest.Replicated<?>> overtaken = new ArrayList<>();

    private final Consumer<NodeRequest.Replicated<?>> lost;

    /**
     * Creates an empty tracker.
     *
     * @param lost called for each request at whose index a different entry was committed
     */
    public PendingProposals(Consumer<NodeRequest.Replicated<?>> lost) {
        this.lost = lost;
    }

    /** Adds a request that has been given a term and an index in the log. */
    public void add(NodeRequest.Replicated<?> request) {
        NodeRequest.Replicated<?> last = current.peekLast();
        while (last != null && last.index() >= request.index()) {
            overtaken.add(current.removeLast());
            last = current.peekLast();
        }
        current.addLast(request);
    }

    /**
     * Removes and returns the request that proposed the committed entry with this term and index, or null if there is
     * none. Other requests at that index are reported as lost.
     */
    public NodeRequest.@Nullable Replicated<?> take(long term, long index) {
        NodeRequest.Replicated<?> found = null;
        NodeRequest.Replicated<?> first = current.peekFirst();
        if (first != null && first.index() <= index) {
            Check.that(first.index() == index, "index %d is applied, %d was not", index, first.index());
            current.removeFirst();
            found = matches(first, term) ? first : null;
        }
        if (!overtaken.isEmpty()) {
            for (Iterator<NodeRequest.Replicated<?>> i = overtaken.iterator(); i.hasNext(); ) {
                NodeRequest.Replicated<?> request = i.next();
                if (request.index() <= index) {
                    i.remove();
                    found = matches(request, term) ? request : found;
                }
            }
        }
        return found;
    }

    /**
     * Removes the pending requests up to {@code index}, and passes each to {@code skipped}. Called when a snapshot from
     * the leader has replaced their log entries.
     */
    void skipTo(long index, Consumer<NodeRequest.Replicated<?>> skipped) {
        NodeRequest.Replicated<?> first = current.peekFirst();
        while (first != null && first.index() <= index) {
            skipped.accept(current.removeFirst());
            first = current.peekFirst();
        }
        for (Iterator<NodeRequest.Replicated<?>> i = overtaken.iterator(); i.hasNext(); ) {
            NodeRequest.Replicated<?> request = i.next();
            if (request.index() <= index) {
                i.remove();
                skipped.accept(request);
            }
        }
    }

    /**
     * Removes the requests that have timed out. Requests are normally removed when their log index is applied, which
     * never happens if the state machine hangs. This method keeps them from accumulating in that case.
     */
    public void dropEnded() {
        if (size() > 0) {
            current.removeIf(request -> !request.isOpen());
            overtaken.removeIf(request -> !request.isOpen());
        }
    }

    private boolean matches(NodeRequest.Replicated<?> request, long term) {
        if (request.term() == term) {
            return true;
        }
        lost.accept(request);
        return false;
    }

    /** Returns the number of pending requests, including those whose deadline has passed. */
    public int size() {
        return current.size() + overtaken.size();
    }
}
