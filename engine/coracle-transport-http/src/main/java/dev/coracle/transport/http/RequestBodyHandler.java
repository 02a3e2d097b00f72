package dev.coracle.transport.http;

import dev.coracle.codec.CodecException;
import io.netty.buffer.ByteBuf;

/**
 * Handles the body of one incoming HTTP request. After each part of the body, the handler must eventually either
 * request the next part from its {@link ServerConnection} or send a response. After the last part, it must send a
 * response. All methods run on the event loop.
 */
interface RequestBodyHandler {
    /**
     * Called with a part of the body, which may be empty. The buffer is valid only during the call.
     *
     * @throws CodecException if the body is malformed, which is reported to the sender
     */
    void onBody(ByteBuf bytes, boolean last) throws CodecException;

    /** Called once when the response has been sent or the connection has closed. */
    default void onOver() {}
}
