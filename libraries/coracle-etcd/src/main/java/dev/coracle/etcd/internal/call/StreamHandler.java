package dev.coracle.etcd.internal.call;

import dev.coracle.codec.CodecException;

/**
 * Handles one streaming call on its event loop. The first request is delivered automatically; the handler must ask for
 * each further one.
 */
public interface StreamHandler {
    void onRequest(byte[] request) throws CodecException;

    /** Called when the client has finished sending requests. */
    default void onHalfClose() {}

    /** Called when the client has read the earlier responses, or memory has become available for a waiting response. */
    void onReady();

    /** Called about once a second, so that the handler can do periodic work for its stream. */
    default void onTick() {}
}
