package dev.coracle.transport.grpc.internal.support;

import io.grpc.CallOptions;
import io.grpc.ServerCall;
import java.util.stream.Stream;

/** Sets how many bytes gRPC queues for a call before it is no longer ready. Older versions of gRPC keep their 32 KiB. */
public final class ReadyThresholds {
    private static final boolean ON_CLIENTS = has(CallOptions.class, "withOnReadyThreshold");
    private static final boolean ON_SERVERS = has(ServerCall.class, "setOnReadyThreshold");

    private ReadyThresholds() {}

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
