package dev.coracle.transport.tcp.internal.frames;

import dev.coracle.node.transport.HostPort;
import dev.coracle.transport.tcp.TlsCredentials;
import dev.coracle.transport.tcp.internal.tls.RevocableTrust;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * Provides TLS for a {@link FrameConnection}. A client selects the frame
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

    private FrameConnectionTls(SslContextBuilder builder, TlsCredentials credentials) {
        try {
            context = builder.trustManager(credentials.trustManager())
                    .sslProvider(SslProvider.JDK)
                    .build();
        } catch (IOException | RuntimeException e) {
            throw new IllegalArgumentException("tls: the credentials are invalid: " + e.getMessage(), e);
        }
        revocable = RevocableTrust.of(credentials.trustManager());
    }

    /** Creates the configuration of a port, which requires client certificates. */
    public static FrameConnectionTls forServer(TlsCredentials credentials) {
        return new FrameConnectionTls(
                SslContextBuilder.forServer(credentials.keyManager()).clientAuth(ClientAuth.REQUIRE), credentials);
    }

    /** Creates the configuration of outgoing connections. */
    public static FrameConnectionTls forClient(TlsCredentials credentials) {
        return new FrameConnectionTls(SslContextBuilder.forClient().keyManager(credentials.keyManager()), credentials);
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
