package dev.coracle.etcd.internal.call;

import dev.coracle.codec.CodecException;

/** Serves one streaming call, on its event loop. The first request is let in for it; it asks for each further one. */
public interface StreamHandler {
    void onRequest(byte[] request) throws CodecException;

    /** The client sends no more requests. */
    default void onHalfClose() {}

    /** The client has taken what was sent, or there is room for a response that had to wait. */
    void onReady();

    /** Called about once a second. */
    default void onTick() {}
}
