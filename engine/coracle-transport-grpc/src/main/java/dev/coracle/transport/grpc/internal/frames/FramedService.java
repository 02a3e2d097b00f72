package dev.coracle.transport.grpc.internal.frames;

import dev.coracle.transport.grpc.internal.wire.LazilySerializedPayload;
import io.grpc.Attributes;
import io.grpc.ServerCall;
import java.util.concurrent.Executor;
import java.util.function.Function;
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
        Function<ServerCall<byte[], LazilySerializedPayload>, ServerCall.Listener<byte[]>> handler) {
    /** Creates a service whose callbacks run on the event loops, and so must not block. */
    public FramedService(
            byte[] preface,
            int maxFrameBytes,
            Function<ServerCall<byte[], LazilySerializedPayload>, ServerCall.Listener<byte[]>> handler) {
        this(preface, maxFrameBytes, () -> Runnable::run, handler);
    }

    /** Starts serving a connection, after the initial bytes that select this service have been read. */
    public FrameConnection accept(Attributes attributes) {
        return new FramedServerCall(attributes, maxFrameBytes, executors.get(), handler).connection;
    }
}
