package dev.coracle.transport.grpc.internal.frames;

import dev.coracle.node.transport.HostPort;
import dev.coracle.transport.grpc.internal.tls.RevocableTrust;
import dev.coracle.transport.grpc.internal.tls.SupportedCredentials;
import io.grpc.ChannelCredentials;
import io.grpc.ServerCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.TlsServerCredentials;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Executor;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Provides TLS for a {@link FrameConnection}, with the same certificates that gRPC uses. A client selects the frame
 * protocol through ALPN (RFC 7301). The server searches the ClientHello for that protocol before it starts a TLS
 * handshake, because gRPC connections must be left to gRPC's own TLS handler.
 */
public final class FrameConnectionTls {
    private static final String PROTOCOL = "coracle";

    /**
     * The exact bytes of the ALPN extension in a ClientHello that offers only Coracle's frame protocol. They consist of
     * the extension type, three length fields, and the protocol name.
     */
    private static final byte[] EXTENSION = ("\0\20\0\12\0\10\7" + PROTOCOL).getBytes(StandardCharsets.US_ASCII);

    /** The size of a TLS record's header: type, version and length (RFC 8446 §5.1). */
    private static final int RECORD_HEAD_BYTES = 5;

    private static final int LENGTH_OFFSET = 3;

    /** Runs a handshake's tasks inline. With Netty's default, an error in a task makes the event loop spin forever. */
    private static final Executor TASKS = Runnable::run;

    private final SslContext context;

    /** The credentials' trust manager if it supports revoking certificate authorities, or else null. */
    public final @Nullable RevocableTrust revocable;

    private FrameConnectionTls(SslContext context, @Nullable List<TrustManager> trusted) {
        this.context = context;
        revocable = trusted != null && trusted.get(0) instanceof RevocableTrust trust ? trust : null;
    }

    /**
     * Creates the server-side TLS configuration, or returns null for plaintext.
     *
     * @throws IllegalArgumentException if the credentials are invalid, or of an unsupported type
     */
    public static @Nullable FrameConnectionTls of(ServerCredentials credentials) {
        TlsServerCredentials tls = SupportedCredentials.tlsOf(credentials);
        if (tls == null) {
            return null;
        }
        List<KeyManager> keys = tls.getKeyManagers();
        try {
            SslContextBuilder builder = keys != null
                    ? SslContextBuilder.forServer(keys.get(0))
                    : SslContextBuilder.forServer(
                            stream(tls.getCertificateChain()),
                            stream(tls.getPrivateKey()),
                            tls.getPrivateKeyPassword());
            builder.clientAuth(ClientAuth.valueOf(tls.getClientAuth().name()));
            return new FrameConnectionTls(
                    build(builder, tls.getTrustManagers(), tls.getRootCertificates()), tls.getTrustManagers());
        } catch (IOException | RuntimeException e) {
            throw invalid(e);
        }
    }

    /**
     * Creates the client-side TLS configuration, or returns null for plaintext.
     *
     * @throws IllegalArgumentException if the credentials are invalid, or of an unsupported type
     */
    public static @Nullable FrameConnectionTls of(ChannelCredentials credentials) {
        TlsChannelCredentials tls = SupportedCredentials.tlsOf(credentials);
        if (tls == null) {
            return null;
        }
        List<KeyManager> keys = tls.getKeyManagers();
        try {
            SslContextBuilder builder = SslContextBuilder.forClient();
            if (keys != null) {
                builder.keyManager(keys.get(0));
            } else if (tls.getPrivateKey() != null) {
                builder.keyManager(
                        stream(tls.getCertificateChain()), stream(tls.getPrivateKey()), tls.getPrivateKeyPassword());
            }
            return new FrameConnectionTls(
                    build(builder, tls.getTrustManagers(), tls.getRootCertificates()), tls.getTrustManagers());
        } catch (IOException | RuntimeException e) {
            throw invalid(e);
        }
    }

    private static IllegalArgumentException invalid(Exception cause) {
        return new IllegalArgumentException("tls: the credentials are invalid: " + cause.getMessage(), cause);
    }

    private static SslContext build(
            SslContextBuilder builder, @Nullable List<TrustManager> trusted, byte @Nullable [] roots)
            throws IOException {
        if (trusted != null) {
            builder.trustManager(trusted.get(0));
        } else if (roots != null) {
            builder.trustManager(stream(roots));
        }
        return builder.sslProvider(SslProvider.JDK).build();
    }

    private static InputStream stream(byte[] bytes) {
        return new ByteArrayInputStream(bytes);
    }

    /** Whether the first TLS record has arrived completely. */
    public static boolean hasFirstRecord(ByteBuf in) {
        return in.readableBytes() >= RECORD_HEAD_BYTES
                && in.readableBytes() >= RECORD_HEAD_BYTES + in.getUnsignedShort(in.readerIndex() + LENGTH_OFFSET);
    }

    /** Checks whether a TLS ClientHello requests Coracle's frame protocol through ALPN. */
    public static boolean isAnnouncedIn(ByteBuf hello) {
        return ByteBufUtil.indexOf(Unpooled.wrappedBuffer(EXTENSION), hello) >= 0;
    }

    /** Creates the handler for an accepted connection. */
    public SslHandler newServerHandler() {
        return configure(context.newHandler(ThreadSafeSocketChannel.ALLOCATOR, TASKS), null);
    }

    /** Creates the handler for an outgoing connection, which verifies the certificate against the host name. */
    public SslHandler newClientHandler(HostPort address) {
        return configure(
                context.newHandler(ThreadSafeSocketChannel.ALLOCATOR, address.host(), address.port(), TASKS), "HTTPS");
    }

    private static SslHandler configure(SslHandler handler, @Nullable String identification) {
        SSLParameters parameters = handler.engine().getSSLParameters();
        parameters.setApplicationProtocols(new String[] {PROTOCOL});
        parameters.setEndpointIdentificationAlgorithm(identification);
        handler.engine().setSSLParameters(parameters);
        return handler;
    }
}
