package dev.coracle.internal.request;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.records.Shape;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.MemberList;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/**
 * An operation that only the leader can perform, but that can be submitted to any member.
 *
 * @param <T> the result type
 */
public interface LeaderTask<T extends @Nullable Object> {
    /** The {@code CallKind} under which the task is sent. */
    CallKind kind();

    /** Whether the task can safely be retried after an unknown outcome. */
    boolean isIdempotent();

    /**
     * Whether each try has its own timeout, so that an unresponsive member or an isolated leader does not use up all
     * the time until the deadline. Useful only if the task {@linkplain #isIdempotent is idempotent}.
     */
    default boolean hasTryTimeout() {
        return false;
    }

    /** Whether the task changes nothing, so that the outcome of earlier tries does not matter. */
    default boolean isReadOnly() {
        return false;
    }

    /** Whether the task runs the application's code on the leader alone, and so could harm one leader after the other. */
    default boolean isRepeatedAsQuery() {
        return false;
    }

    /** Whether a member says that such a task keeps its state machine busy. */
    default boolean isSlowAt(MemberList member) {
        return false;
    }

    /** Whether the leader may hold the reply back, so that its absence says nothing about the leader. */
    default boolean mayWait() {
        return false;
    }

    /** Whether the task is usually quick and comes in numbers, so that it should travel in a bundle. */
    default boolean isBundled() {
        return false;
    }

    /** Encodes the task's arguments. */
    void write(ByteWriter out);

    /** Performs the task, or fails if this node is not the leader. Does not block, and replies exactly once. */
    void perform(TaskContext local, long deadlineNanos, Reply<T> reply);

    void writeResult(T result, ByteWriter out);

    T readResult(ByteReader in) throws MalformedException;

    /** Reads a result of the application with the shape of the codec that wrote it, if that is known. */
    default T readResult(ByteReader in, @Nullable Shape written) throws MalformedException {
        return readResult(in);
    }
}
