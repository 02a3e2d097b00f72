package dev.coracle.transport.grpc.internal.support;

import io.grpc.CallOptions;
import io.grpc.ServerCall;
import java.util.stream.Stream;

/**
 * Sets how many bytes gRPC may buffer for a call before {@code isReady()} returns false. With gRPC versions that lack
 * this setting, the default of 32 KiB applies.
 */
public final class GrpcBufferThresholds {
    private static final boolean ON_CLIENTS = has(CallOptions.class, "withOnReadyThreshold");
    private static final boolean ON_SERVERS = has(ServerCall.class, "setOnReadyThreshold");

    private GrpcBufferThresholds() {}

    private static boolean has(Class<?> type, String name) {
        return Stream.of(type.getMethods()).anyMatch(method -> method.getName().equals(name));
    }

    public static CallOptions with(CallOptions options, int bytes) {
        return ON_CLIENTS ? options.withOnReadyThreshold(bytes) : options;
    }

    public static void set(ServerCall<?, ?> call, int bytes) {
        if (ON_SERVERS) {
            call.setOnReadyThreshold(bytes);
        }
    }
}
