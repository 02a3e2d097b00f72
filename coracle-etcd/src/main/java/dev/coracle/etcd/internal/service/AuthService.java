package dev.coracle.etcd.internal.service;

import dev.coracle.etcd.internal.call.Backend;
import dev.coracle.etcd.internal.call.Errors;
import dev.coracle.etcd.internal.call.Methods;
import dev.coracle.etcd.internal.wire.Responses;
import java.util.concurrent.CompletableFuture;

/**
 * Implements etcd's {@code Auth} service with the responses of an etcd server that has authentication disabled. Clients
 * that are configured with a password can therefore still connect.
 */
public final class AuthService {
    private static final String NAME = "etcdserverpb.Auth/";

    private AuthService() {}

    public static void addTo(Methods methods, Backend backend) {
        methods.unary(
                NAME + "Authenticate",
                bytes -> bytes,
                (unused, call) -> CompletableFuture.failedFuture(Errors.AUTH_NOT_ENABLED.asRuntimeException()));
        methods.unary(
                NAME + "AuthStatus",
                bytes -> bytes,
                (unused, call) ->
                        CompletableFuture.completedFuture(backend.header().with(Responses.authDisabled())));
    }
}
