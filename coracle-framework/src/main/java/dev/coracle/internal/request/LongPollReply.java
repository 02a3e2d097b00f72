package dev.coracle.internal.request;

/**
 * A callback that responds to a remote caller, whose other responses may be delayed until this request completes so
 * that they can be batched.
 */
public interface LongPollReply {
    /** Signals that this request may take a long time, so nothing else should be delayed for it. */
    void waits();
}
