package dev.coracle.transport.grpc.internal.frames;

import dev.coracle.transport.grpc.internal.wire.Payload;
import io.grpc.Attributes;
import io.grpc.ServerCall;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A call that other nodes may open by a {@link FrameConnection}.
 *
 * @param preface what its connections begin with
 * @param maxFrameBytes the longest frame that is taken
 * @param executors give each call the one that tells its listener what happens
 * @param handler begins to serve a call
 */
public record FramedService(
        byte[] preface,
        int maxFrameBytes,
        Supplier<Executor> executors,
        Function<ServerCall<byte[], Payload>, ServerCall.Listener<byte[]>> handler) {
    /** One whose calls are served on the network's threads, and so must not wait for anything. */
    public FramedService(
            byte[] preface,
            int maxFrameBytes,
            Function<ServerCall<byte[], Payload>, ServerCall.Listener<byte[]>> handler) {
        this(preface, maxFrameBytes, () -> Runnable::run, handler);
    }

    /** Begins to serve a connection whose preface has come. */
    public FrameConnection accept(Attributes attributes) {
        return new FramedServerCall(attributes, maxFrameBytes, executors.get(), handler).connection;
    }
}
