package dev.coracle.transport.tcp.internal.tls;

import dev.coracle.node.transport.CertificateHostVerifier;
import dev.coracle.node.transport.HostPort;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the server's TLS certificate against a host name that the JDK's own verification rejects as malformed, such
 * as {@code shop_store_1}, which contains underscores.
 */
public final class LenientHostNameVerifier extends ChannelInboundHandlerAdapter {
    private final String host;

    private LenientHostNameVerifier(String host) {
        this.host = host;
    }

    /**
     * Adds this handler to an outgoing connection's pipeline, if the JDK cannot verify certificates for the address's
     * host name. The TLS handler must be added afterward.
     *
     * @param trusted the connection's trust manager, or null if the JDK provides it
     */
    public static void maybeInstall(ChannelPipeline pipeline, @Nullable TrustManager trusted, HostPort address) {
        if (!leavesHostsToJdk(trusted) || address.hasStandardHost()) {
            return;
        }
        pipeline.addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelActive(ChannelHandlerContext context) {
                // Pass the event on first, because gRPC adds its TLS handler to the pipeline in response to it.
                context.fireChannelActive();
                ChannelHandlerContext tls = pipeline.context(SslHandler.class);
                if (tls != null && CertificateHostVerifier.takeOver(((SslHandler) tls.handler()).engine())) {
                    pipeline.addAfter(tls.name(), null, new LenientHostNameVerifier(address.host()));
                }
                pipeline.remove(this);
            }
        });
    }

    /**
     * Checks whether a trust manager leaves host name verification to the JDK. An application's custom trust manager may
     * have its own rules.
     */
    private static boolean leavesHostsToJdk(@Nullable TrustManager trusted) {

        return trusted == null
                || (trusted instanceof RevocableTrust trust && trust.verifiesHostNames())
                || trusted.getClass().getModule().equals(TrustManager.class.getModule());
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof SslHandshakeCompletionEvent handshake && handshake.isSuccess()) {
            ChannelHandlerContext tls = context.pipeline().context(SslHandler.class);
            try {
                CertificateHostVerifier.verify(
                        ((SslHandler) tls.handler()).engine().getSession(), host);
            } catch (SSLHandshakeException e) {
                // Close the socket without going through the TLS handler. That handler would first send its buffered
                // data to the unverified server.
                var unused = tls.close();
                context.fireExceptionCaught(e);
                return;
            }
        }
        context.fireUserEventTriggered(event);
    }
}
