package dev.coracle.transport.grpc.internal.unary;

import dev.coracle.transport.tcp.TlsCredentials;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ServerCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.TlsServerCredentials;
import org.jspecify.annotations.Nullable;

/** Converts the transport's credentials into gRPC's. Null stands for plaintext, as it does in the transport. */
public final class GrpcCredentials {
    private GrpcCredentials() {}

    /** Returns the credentials of a server, which requires client certificates if it uses TLS. */
    public static ServerCredentials forServer(@Nullable TlsCredentials tls) {
        return tls == null
                ? InsecureServerCredentials.create()
                : TlsServerCredentials.newBuilder()
                        .keyManager(tls.keyManager())
                        .trustManager(tls.trustManager())
                        .clientAuth(TlsServerCredentials.ClientAuth.REQUIRE)
                        .build();
    }

    public static ChannelCredentials forChannel(@Nullable TlsCredentials tls) {
        return tls == null
                ? InsecureChannelCredentials.create()
                : TlsChannelCredentials.newBuilder()
                        .keyManager(tls.keyManager())
                        .trustManager(tls.trustManager())
                        .build();
    }
}
