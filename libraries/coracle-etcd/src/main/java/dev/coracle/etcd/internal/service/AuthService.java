package dev.coracle.etcd.internal.service;

import dev.coracle.etcd.internal.call.EtcdErrors;
import dev.coracle.etcd.internal.call.GrpcMethodRegistry;
import dev.coracle.etcd.internal.call.LocalStoreBackend;
import dev.coracle.etcd.internal.wire.EtcdResponseFactory;
import java.util.concurrent.CompletableFuture;

/**
 * Implements etcd's {@code Auth} service with the responses of an etcd server that has authentication disabled. Clients
 * that are configured with a password can therefore still connect.
 */
public final class AuthService {
    private static final String NAME = "etcdserverpb.Auth/";

    private AuthService() {}

    public static void addTo(GrpcMethodRegistry methods, LocalStoreBackend backend) {
        methods.unary(
                NAME + "Authenticate",
                bytes -> bytes,
                (unused, call) -> CompletableFuture.failedFuture(EtcdErrors.AUTH_NOT_ENABLED.asRuntimeException()));
        methods.unary(
                NAME + "AuthStatus",
                bytes -> bytes,
                (unused, call) ->
                        CompletableFuture.completedFuture(backend.header().with(EtcdResponseFactory.authDisabled())));
    }
}
