package dev.coracle.node;

import org.jspecify.annotations.Nullable;

/**
 * The callback that receives the outcome of a request. The node calls exactly one of its methods, exactly once. The
 * call is made on one of the node's threads, or on the submitting thread if the request is refused immediately. The
 * callback must return quickly and must not throw; an exception from it is logged and ignored.
 *
 * @param <T> the type of a successful request's result
 */
public interface Reply<T extends @Nullable Object> {
    /** Called when the request has succeeded. */
    void done(T result);

    /**
     * Called when a proposal has succeeded. The default calls {@link #done(Object)}.
     *
     * @param index the log index of the proposal's entry
     */
    default void done(T result, long index) {
        done(result);
    }

    /** Called when the request has failed or its outcome is unknown. {@link Failure#certainty} tells which. */
    void failed(Failure failure);
}
