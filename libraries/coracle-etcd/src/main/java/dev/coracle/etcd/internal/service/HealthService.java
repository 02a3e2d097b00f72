package dev.coracle.etcd.internal.service;

import com.google.protobuf.ByteString;
import dev.coracle.codec.CodecException;
import dev.coracle.etcd.internal.call.EtcdCall;
import dev.coracle.etcd.internal.call.GrpcMethodRegistry;
import dev.coracle.etcd.internal.call.StreamHandler;
import dev.coracle.etcd.internal.wire.EtcdRequestParsers;
import dev.coracle.etcd.internal.wire.EtcdResponse;
import dev.coracle.etcd.internal.wire.RequestParser;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;

/**
 * Implements gRPC's health service. As in etcd, only the empty service name is known. The status is SERVING whenever
 * the port is open, even without a leader, because the member then still serves serializable reads and a restart would
 * not help.
 */
public final class HealthService {
    private static final String NAME = "grpc.health.v1.Health/";
    private static final RequestParser<ByteString> SERVICE = EtcdRequestParsers.bytes("HealthCheckRequest", "service");
    private static final int SERVING = 1;
    private static final int SERVICE_UNKNOWN = 3;

    private HealthService() {}

    public static void addTo(GrpcMethodRegistry methods) {
        methods.unary(NAME + "Check", SERVICE, (service, call) -> {
            if (!service.isEmpty()) {
                throw Status.NOT_FOUND.withDescription("unknown service").asRuntimeException();
            }
            return CompletableFuture.completedFuture(status(service));
        });
        methods.stream(NAME + "Watch", Watch::new);
    }

    private static EtcdResponse status(ByteString service) {
        return EtcdResponse.of(out -> out.int64(1, service.isEmpty() ? SERVING : SERVICE_UNKNOWN));
    }

    /**
     * Handles the health service's streaming {@code Watch} call. It sends the serving status once, and keeps the stream
     * open until the server closes.
     */
    private record Watch(EtcdCall call) implements StreamHandler {
        @Override
        public void onRequest(byte[] request) throws CodecException {
            call.send(status(SERVICE.parse(request)));
        }

        @Override
        public void onReady() {}
    }
}
