package dev.coracle.internal.request;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/**
 * Something that only the leader can do, and that any member can be asked for. Travels as a request of its {@code
 * CallKind}.
 *
 * @param <T> what comes of it
 */
public interface LeaderTask<T extends @Nullable Object> {
    /** The kind of request. */
    int kind();

    /** Tells whether it may be done again when nobody knows whether it was done: twice is the same as once. */
    boolean isIdempotent();

    /**
     * Tells whether the time for it is cut into several tries, so that a member that does not answer, or a leader that
     * has lost its followers, costs a part of the time only. Makes sense for what {@link #isIdempotent}.
     */
    default boolean hasTryTimeout() {
        return false;
    }

    /** Tells whether it changes nothing, so that the outcome of earlier tries does not matter. */
    default boolean isReadOnly() {
        return false;
    }

    /** Writes what is to be done. */
    void write(ByteWriter out);

    /** Does it, or fails if this node does not lead. Does not block; the reply is told exactly once. */
    void perform(TaskContext local, long deadlineNanos, Reply<T> reply);

    /** Writes what came of it. */
    void writeResult(T result, ByteWriter out);

    /** Reads what came of it. */
    T readResult(ByteReader in) throws MalformedException;
}
