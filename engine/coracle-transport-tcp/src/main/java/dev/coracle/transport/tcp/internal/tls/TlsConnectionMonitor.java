package dev.coracle.transport.tcp.internal.tls;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Monitors one TLS connection, for gRPC or Coracle's own framed protocol. It reports why the connection fails, and
 * closes it when the peer's certificate authority is no longer trusted. This handler sits directly after the TLS
 * handler.
 */
public final class TlsConnectionMonitor extends ChannelDuplexHandler {
    private static final long CHECK_MILLIS = 1_000;

    /**
     * How long an outgoing connection stays open after the peer's certificate authority is no longer trusted. During
     * that time, the connection receives outstanding responses, but sends no new requests.
     */
    private static final long GRACE_SECONDS = 5;

    /** The {@code authType} argument for trust managers. The JDK passes this value for TLS 1.3 connections. */
    private static final String AUTH_TYPE = "UNKNOWN";

    private final SslHandler tls;
    private final @Nullable RevocableTrust trust;
    private final @Nullable Consumer<Throwable> failures;
    private long checkedWithdrawals;
    private boolean established;
    private boolean failed;

    /**
     * Creates a monitor for one connection.
     *
     * @param failures receives the first failure of an accepted connection; null for an outgoing connection, whose
     *     calls report failures
     */
    public TlsConnectionMonitor(
            SslHandler tls, @Nullable RevocableTrust trust, @Nullable Consumer<Throwable> failures) {
        this.tls = tls;
        this.trust = trust;
        this.failures = failures;
    }

    /**
     * Returns a handler that installs a {@code TlsConnectionMonitor} directly after the TLS handler. Put it at the front of the
     * pipeline. It waits until the channel becomes active, because gRPC adds the TLS handler only then.
     */
    public static ChannelHandler installer(@Nullable RevocableTrust trust, @Nullable Consumer<Throwable> failures) {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void channelActive(ChannelHandlerContext context) {
                context.fireChannelActive();
                ChannelHandlerContext found = context.pipeline().context(SslHandler.class);
                if (found != null) {
                    context.pipeline()
                            .addAfter(
                                    found.name(),
                                    null,
                                    new TlsConnectionMonitor((SslHandler) found.handler(), trust, failures));
                }
                context.pipeline().remove(this);
            }
        };
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof SslHandshakeCompletionEvent handshake) {
            if (!handshake.isSuccess()) {
                maybeReport(context, handshake.cause());
            } else if (!verifyPeer(context)) {
                return;
            } else if (trust != null) {
                established = true;
                // Also verify the peer's certificate periodically. channelRead() verifies it too, but never runs for an
                // idle peer.
                var timer = context.executor()
                        .scheduleWithFixedDelay(
                                () -> verifyPeer(context), CHECK_MILLIS, CHECK_MILLIS, TimeUnit.MILLISECONDS);
                context.channel().closeFuture().addListener(done -> timer.cancel(false));
            }
        }
        context.fireUserEventTriggered(event);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (verifyPeer(context)) {
            context.fireChannelRead(message);
        } else {
            ReferenceCountUtil.release(message);
        }
    }

    /**
     * Verifies the peer's certificate again if a certificate authority has been revoked. Returns false if the
     * connection must no longer be used.
     */
    private boolean verifyPeer(ChannelHandlerContext context) {
        if (failed || trust == null || trust.withdrawals() == checkedWithdrawals) {
            return !failed;
        }
        checkedWithdrawals = trust.withdrawals();
        SSLSession session = tls.engine().getSession();
        try {
            X509Certificate[] chain = Stream.of(session.getPeerCertificates())
                    .map(X509Certificate.class::cast)
                    .toArray(X509Certificate[]::new);
            if (tls.engine().getUseClientMode()) {
                trust.checkServerTrusted(chain, AUTH_TYPE);
            } else {
                trust.checkClientTrusted(chain, AUTH_TYPE);
            }
        } catch (SSLPeerUnverifiedException e) {
            // The peer has no certificate, so there is nothing to verify. This happens on a port that does not require
            // client certificates.
        } catch (CertificateException e) {
            session.invalidate();
            if (established && tls.engine().getUseClientMode()) {
                var timer = context.executor().schedule(() -> refuse(context, e), GRACE_SECONDS, TimeUnit.SECONDS);
                context.channel().closeFuture().addListener(done -> timer.cancel(false));
            } else {
                refuse(context, e);
            }
        }
        return !failed;
    }

    private void refuse(ChannelHandlerContext context, CertificateException cause) {
        // Use a plain SSLException. An SSLHandshakeException would wrongly tell callers that their requests were never
        // sent.
        exceptionCaught(context, new SSLException(cause));
        failed = true;
        closeSocket(context, context.newPromise());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (maybeReport(context, cause)) {
            // Close the connection without passing the exception on, because gRPC would log a stack trace.
            var unused = context.close();
        } else {
            context.fireExceptionCaught(cause);
        }
    }

    /**
     * If {@code cause} is a TLS failure on an incoming connection, reports it and returns true. Only a connection's
     * first failure is reported. Returns false for other errors, and for outgoing connections.
     */
    private boolean maybeReport(ChannelHandlerContext context, Throwable cause) {
        if (failures == null || TlsFailureMessages.describe(cause) == null) {
            return false;
        }
        if (!failed) {
            failed = true;
            failures.accept(cause);
            if (!tls.handshakeFuture().isSuccess()) {
                context.pipeline().addFirst(new TlsAlertCloseDelayHandler());
            }
        }
        return true;
    }

    @Override
    public void close(ChannelHandlerContext context, ChannelPromise promise) {
        if (tls.handshakeFuture().isDone()) {
            var unused = context.close(promise);
        } else {
            // The handshake is still in progress, so bypass the TLS handler and close the socket directly. Closing
            // through the TLS handler would make the JDK send an unencrypted alert, which the peer logs as a failure;
            // see TlsFailureMessages.
            closeSocket(context, promise);
        }
    }

    /** Closes the socket without involving the TLS handler. */
    private void closeSocket(ChannelHandlerContext context, ChannelPromise promise) {
        var unused = Objects.requireNonNullElse(context.pipeline().context(tls), context)
                .close(promise);
    }
}
