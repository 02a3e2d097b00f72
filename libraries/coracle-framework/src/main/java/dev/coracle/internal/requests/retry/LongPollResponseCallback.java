package dev.coracle.internal.requests.retry;

/**
 * A callback for a remote request that may turn out to be a long poll. The transport delays finished responses briefly
 * in order to batch them with those of pending requests, so it must be told when a request will not finish soon.
 */
public interface LongPollResponseCallback {
    /**
     * Tells the transport that this request may take a long time. The transport then sends other responses without
     * waiting for this one.
     */
    void waits();
}
