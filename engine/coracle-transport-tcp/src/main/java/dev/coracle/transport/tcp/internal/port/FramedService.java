package dev.coracle.transport.tcp.internal.port;

import dev.coracle.transport.tcp.internal.frames.FrameConnection;
import dev.coracle.transport.tcp.internal.frames.ServerFrameStream;
import dev.coracle.transport.tcp.internal.spi.Connection;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * A service that peers can call over a {@link FrameConnection}.
 *
 * @param preface the bytes that a connection to this service starts with
 * @param maxFrameBytes the maximum size of a received frame
 * @param executors supplies an executor for each call, on which the call's listener runs
 * @param handler starts serving a call and returns the call's listener
 */
public record FramedService(
        byte[] preface,
        int maxFrameBytes,
        Supplier<Executor> executors,
        BiFunction<ServerFrameStream, AcceptedConnection, ServerFrameStream.Listener> handler) {
    /** Creates a service whose callbacks run on the event loops, and so must not block. */
    public FramedService(
            byte[] preface,
            int maxFrameBytes,
            BiFunction<ServerFrameStream, AcceptedConnection, ServerFrameStream.Listener> handler) {
        this(preface, maxFrameBytes, () -> Runnable::run, handler);
    }

    /** Starts serving a connection, after the initial bytes that select this service have been read. */
    public FrameConnection accept(AcceptedConnection accepted, Connection caller) {
        return new ServerFrameStream(caller, maxFrameBytes, executors.get(), stream -> handler.apply(stream, accepted))
                .connection;
    }
}
