package dev.coracle.internal.requests.retry;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/**
 * An operation that only the leader can perform, but that can be submitted to any member.
 *
 * @param <T> the result type
 */
public interface LeaderTask<T extends @Nullable Object> {
    /** Returns the RPC with which the task is sent to the leader. {@link LeaderTaskCodec} wraps its request and response. */
    Rpc<?, ?> rpc();

    /** Returns whether the task can safely be retried after an unknown outcome. */
    default boolean isIdempotent() {
        return rpc().retry() != Rpc.Retry.NEVER;
    }

    /** Returns whether each attempt has its own timeout; see {@link Rpc.Retry#ON_TIMEOUT}. */
    default boolean hasTryTimeout() {
        return rpc().retry() == Rpc.Retry.ON_TIMEOUT;
    }

    /** Returns whether the task changes no state, in which case the outcome of earlier attempts does not matter. */
    default boolean isReadOnly() {
        return false;
    }

    /**
     * Returns whether retries of this task stop once it may have hung or crashed a leader, as they do for queries. This
     * is meant for tasks that run application code only on the leader. Such a task could otherwise bring down one
     * leader after another.
     */
    default boolean isRepeatedAsQuery() {
        return false;
    }

    /**
     * Returns whether the given member status reports this task as a slow query that the state machine is still
     * running.
     */
    default boolean isSlowAt(MemberList member) {
        return false;
    }

    /**
     * Returns whether the leader may delay its response on purpose, as in a long poll. If so, a missing response does
     * not suggest that the leader has failed.
     */
    default boolean mayWait() {
        return false;
    }

    /**
     * Returns whether the task should be batched with other requests on the network. This suits tasks that are frequent
     * and usually fast.
     */
    default boolean isBundled() {
        return false;
    }

    /** Returns another task to send immediately after the given failure, or null to handle the failure as usual. */
    default @Nullable LeaderTask<T> substituteAfter(Failure failure) {
        return null;
    }

    /** Encodes the task's arguments. */
    void write(ByteWriter out);

    /**
     * Performs the task, or fails it if this node is not the leader. Does not block, and completes {@code reply}
     * exactly once.
     */
    void perform(LeaderTaskContext local, long deadlineNanos, Reply<T> reply);

    void writeResult(T result, ByteWriter out);

    /**
     * Decodes a result that may have been written by a different version of the application.
     *
     * @param written the schema of the codec that wrote the result, or null if it is unknown
     */
    T readResult(ByteReader in, @Nullable CodecSchema written) throws MalformedException;
}
