package dev.coracle.node.transport;

import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/**
 * The reply to pass to {@code RaftNode.propose} or {@code barrier} for an entry of an ordered sequence. The node appends
 * the entry only while it leads in {@code term}, and only if the previous position is the last one that it has appended
 * of any sequence. Position 0 has no predecessor, and so ends all earlier sequences.
 *
 * @param sequence identifies the sequence
 * @param reply receives the proposal's outcome
 */
public record SequencedReply<T extends @Nullable Object>(long term, Object sequence, long position, Reply<T> reply)
        implements Reply<T> {
    /** Returns {@code wrapper}, with the position of the reply that it wraps, if that has one. */
    public static <T extends @Nullable Object> Reply<T> keepPosition(Reply<?> wrapped, Reply<T> wrapper) {
        return wrapped instanceof SequencedReply<?> old
                ? new SequencedReply<T>(old.term, old.sequence, old.position, wrapper)
                : wrapper;
    }

    @Override
    public void done(T result) {
        reply.done(result);
    }

    @Override
    public void done(T result, long index) {
        reply.done(result, index);
    }

    @Override
    public void failed(Failure failure) {
        reply.failed(failure);
    }
}
