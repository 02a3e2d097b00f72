package dev.coracle.transport.grpc.internal.support;

import io.grpc.ServerCall;
import java.util.stream.Stream;

/**
 * Sets how many bytes gRPC may buffer for a call before {@code isReady()} returns false. With gRPC versions that lack
 * this setting, the default of 32 KiB applies.
 */
public final class GrpcBufferThresholds {
    private static final boolean SUPPORTED = Stream.of(ServerCall.class.getMethods())
            .anyMatch(method -> method.getName().equals("setOnReadyThreshold"));

    private GrpcBufferThresholds() {}

    public static void set(ServerCall<?, ?> call, int bytes) {
        if (SUPPORTED) {
            call.setOnReadyThreshold(bytes);
        }
    }
}
