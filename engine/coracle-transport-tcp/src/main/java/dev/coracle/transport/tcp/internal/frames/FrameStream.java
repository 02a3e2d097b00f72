package dev.coracle.transport.tcp.internal.frames;

import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;

/** One side of the stream of messages that a {@link FrameConnection} carries. Thread-safe. */
public interface FrameStream {
    /** Receives a stream's events. */
    interface Listener {
        void onMessage(byte[] message);

        /** Called when the stream can accept more outgoing messages again. */
        default void onReady() {}
    }

    /** The side of a stream that has accepted the connection. */
    interface Accepted extends FrameStream {
        Connection caller();

        /** Sends the final status, and lets the client close the connection. */
        void end(CallStatus status);

        boolean hasEnded();
    }

    /** Allows one more incoming message to be delivered to the listener. */
    void request();

    /** Sends a message, or discards it if the stream has ended. */
    void send(LazilySerializedPayload message);

    /** Returns whether the stream is open, and its write queue is short enough for more messages. */
    boolean isReady();
}
