package dev.coracle.transport.tcp.internal.dial;

import dev.coracle.node.transport.AsyncDnsResolver;
import dev.coracle.node.transport.HostPort;
import dev.coracle.transport.tcp.TlsCredentials;
import dev.coracle.transport.tcp.internal.frames.ClientFrameStream;
import dev.coracle.transport.tcp.internal.frames.FrameConnection;
import dev.coracle.transport.tcp.internal.frames.FrameConnectionTls;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.tls.LenientHostNameVerifier;
import dev.coracle.transport.tcp.internal.tls.RevocableTrust;
import dev.coracle.transport.tcp.internal.tls.TlsConnectionMonitor;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** Opens frame connections. Thread-safe. */
public final class Dialer {

    public static final int CONNECT_TIMEOUT_MILLIS = 2_000;

    private final NetworkThreads threads;
    private final @Nullable TrustManager trust;
    private final @Nullable FrameConnectionTls tls;

    /**
     * Overrides for DNS: maps a member's configured address to the IP address to connect to. It contains only members
     * whose host names resolve to the wrong IP address.
     */
    private final Map<String, String> redirected = new ConcurrentHashMap<>();

    private final List<Consumer<String>> onForget = new CopyOnWriteArrayList<>();

    /** Creates a dialer, whose connections are not encrypted if the credentials are null. */
    public Dialer(@Nullable TlsCredentials credentials, NetworkThreads threads) {
        tls = credentials == null ? null : FrameConnectionTls.forClient(credentials);
        trust = credentials == null ? null : credentials.trustManager();
        this.threads = threads;
    }

    /** Returns the {@linkplain RevocableTrust#generationOf generation} of new connections. */
    public long generation() {
        return tls == null ? 0 : RevocableTrust.generationOf(tls.revocable);
    }

    /**
     * Makes new connections to {@code address} use the IP address {@code actual} instead of resolving the host name.
     * Pass null to resolve the host name again.
     */
    public void redirect(String address, @Nullable InetAddress actual) {
        if (actual == null) {
            redirected.remove(address);
        } else {
            redirected.put(address, actual.getHostAddress());
        }
        forget(address);
    }

    /**
     * Drops the cached connections to a {@code host:port} address, so that the next request resolves the host name
     * again and reconnects. Calls that are already running are allowed to finish.
     */
    public void forget(String address) {
        onForget.forEach(listener -> listener.accept(address));
    }

    /** Adds a listener that {@link #forget} calls with the address, and that must retire its connections to it. */
    public void onForget(Consumer<String> listener) {
        onForget.add(listener);
    }

    /** Returns the host name or IP address to which new connections to a {@code host:port} address are made. */
    public String hostOf(String address) {
        return redirected.getOrDefault(
                address, HostPort.parse(address, "address").host());
    }

    /** Returns the IP addresses that a new connection to the given {@code host:port} address would try. */
    CompletableFuture<List<InetAddress>> resolve(String address) {
        String host = hostOf(address);
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
        return literal == null
                ? AsyncDnsResolver.SYSTEM.find(host)
                : CompletableFuture.completedFuture(List.of(literal));
    }

    /**
     * Creates a stream on a new frame connection. It connects when it is started.
     *
     * @param target the configured {@code host:port}, which the peer's certificate must match
     * @param ip the IP address to connect to, or null to resolve the target's host name
     * @param executor runs the listener's callbacks in order; a direct executor runs them on an event loop, where they
     *     must not block
     * @throws IllegalArgumentException if the target is not {@code host:port}
     */
    public ClientFrameStream newStream(
            String target, @Nullable InetAddress ip, byte[] preface, int frameLimit, Executor executor) {
        HostPort.parse(target, "address");
        return new ClientFrameStream(connection -> connect(target, ip, connection), preface, frameLimit, executor);
    }

    /** Starts to open the socket of a frame connection, and returns the name lookup. */
    public Future<?> connect(String target, @Nullable InetAddress ip, FrameConnection connection) {
        HostPort named = HostPort.parse(target, "address");
        var lookup = ip == null ? resolve(target) : CompletableFuture.completedFuture(List.of(ip));
        new FrameConnector(threads.eventLoops.next(), named.port(), pipeline -> secure(pipeline, named), connection)
                .connectAfter(lookup);
        return lookup;
    }

    private void secure(ChannelPipeline pipeline, HostPort named) {
        if (tls != null) {
            SslHandler handler = tls.newClientHandler(named);
            LenientHostNameVerifier.maybeInstall(pipeline, trust, named);
            pipeline.addLast(handler, new TlsConnectionMonitor(handler, tls.revocable, null));
        }
    }

    /** Reports incompatible libraries if they are the reason why a frame connection has closed. */
    public void checkLinkage(CallStatus closed) {
        threads.checkLinkage(closed.cause());
    }
}
