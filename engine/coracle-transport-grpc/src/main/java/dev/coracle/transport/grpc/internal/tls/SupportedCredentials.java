package dev.coracle.transport.grpc.internal.tls;

import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ServerCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.TlsServerCredentials;
import org.jspecify.annotations.Nullable;

/** Refuses gRPC credentials that do not reveal their keys and certificates, which frame connections need. */
public final class SupportedCredentials {
    private SupportedCredentials() {}

    /**
     * Returns the credentials, or null if they select plaintext.
     *
     * @throws IllegalArgumentException if their type is not supported
     */
    public static @Nullable TlsServerCredentials tlsOf(ServerCredentials credentials) {
        return credentials instanceof InsecureServerCredentials ? null : as(TlsServerCredentials.class, credentials);
    }

    /**
     * Returns the credentials, or null if they select plaintext.
     *
     * @throws IllegalArgumentException if their type is not supported
     */
    public static @Nullable TlsChannelCredentials tlsOf(ChannelCredentials credentials) {
        return credentials instanceof InsecureChannelCredentials ? null : as(TlsChannelCredentials.class, credentials);
    }

    private static <T> T as(Class<T> supported, Object credentials) {
        if (!supported.isInstance(credentials)) {
            throw new IllegalArgumentException("tls: " + credentials.getClass().getName()
                    + " works only with gRPC, and members and clients use Coracle's own protocol; use TlsFiles,"
                    + " TlsManagers or gRPC's " + supported.getSimpleName());
        }
        return supported.cast(credentials);
    }
}
