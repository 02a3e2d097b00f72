package dev.coracle.transport.grpc.internal.dial;

import dev.coracle.node.transport.HostPort;
import dev.coracle.node.transport.Waiting;
import dev.coracle.transport.grpc.internal.frames.FrameConnection;
import dev.coracle.transport.grpc.internal.frames.FrameTls;
import dev.coracle.transport.grpc.internal.frames.FramedClientCall;
import dev.coracle.transport.grpc.internal.frames.SharedSocket;
import dev.coracle.transport.grpc.internal.support.NetworkThreads;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Connections to other nodes, one an address, and the threads that serve them.
 *
 * <p>gRPC waits longer and longer, up to two minutes, before it dials an address again that did not answer. Here the
 * users of a connection decide: one that failed is given back, and the next who asks gets a fresh one, which dials at
 * once.
 */
public final class Dialer {
    /**
     * Begins calls in nobody's name. Nodes work on the threads that bring them messages, and a call that is begun there
     * would be cancelled with the one that is being answered.
     */
    private static final ClientInterceptor OUT_OF_CONTEXT = new ClientInterceptor() {
        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(
                MethodDescriptor<Q, R> method, CallOptions options, Channel channel) {
            Context before = Context.ROOT.attach();
            try {
                return channel.newCall(method, options);
            } finally {
                Context.ROOT.detach(before);
            }
        }
    };

    private static final int CONNECT_TIMEOUT_MILLIS = 2_000;

    /** gRPC takes no less. Only calls without a deadline of their own, snapshots, depend on it. */
    public static final long KEEP_ALIVE_SECONDS = 10;

    /**
     * gRPC's default. On a slow line the answer to a ping waits behind what is on its way already, a part of a snapshot
     * for example: a short time would break the connection that works.
     */
    public static final long KEEP_ALIVE_TIMEOUT_SECONDS = 20;

    private final EventLoopGroup eventLoops;
    private final Executor control;
    private final ChannelCredentials credentials;
    private final @Nullable FrameTls tls;
    private final int maxFrameBytes;
    private final int maxConnections;
    private final Map<String, ManagedChannel> byAddress = new LinkedHashMap<>(16, 0.75f, true);

    /** Given back, with calls that have not ended yet; and those that somebody opened for himself. */
    private final List<ManagedChannel> others = new ArrayList<>();

    /** Where members were found whose names lead elsewhere, by their addresses. */
    private final Map<String, String> redirected = new HashMap<>();

    private boolean closed;

    public Dialer(ChannelCredentials credentials, NetworkThreads threads, int maxFrameBytes, int maxConnections) {
        this.credentials = credentials;
        tls = FrameTls.of(credentials);
        this.maxFrameBytes = maxFrameBytes;
        this.maxConnections = maxConnections;
        eventLoops = threads.eventLoops;
        control = threads.control;
    }

    /**
     * The connection to an address.
     *
     * @throws IllegalArgumentException if it is no address
     */
    public synchronized ManagedChannel channel(String address) {
        ManagedChannel known = byAddress.get(address);
        if (known != null) {
            return known;
        }
        ManagedChannel fresh = build(address);
        byAddress.put(address, fresh);
        if (byAddress.size() > maxConnections) {
            Iterator<ManagedChannel> eldest = byAddress.values().iterator();
            retire(eldest.next());
            eldest.remove();
        }
        return fresh;
    }

    /** Gives back a connection that failed. Calls on it may end. */
    public synchronized void discard(String address, ManagedChannel channel) {
        if (byAddress.remove(address, channel)) {
            retire(channel);
        }
    }

    /** Makes calls to an address go to {@code actual}; with null, to wherever its name leads. */
    public synchronized void redirect(String address, @Nullable InetAddress actual) {
        if (actual == null) {
            redirected.remove(address);
        } else {
            redirected.put(address, actual.getHostAddress());
        }
        ManagedChannel stale = byAddress.remove(address);
        if (stale != null) {
            retire(stale);
        }
    }

    /** A connection for the caller alone, who shuts it down. */
    public synchronized ManagedChannel openChannel(String address) {
        ManagedChannel channel = build(address);
        others.removeIf(ManagedChannel::isTerminated);
        others.add(channel);
        return channel;
    }

    /** Tells whether connections without gRPC can be opened: under TLS its certificates must be readable. */
    public boolean opensFrames() {
        return tls != null || credentials instanceof InsecureChannelCredentials;
    }

    /**
     * Creates a call that opens a frame connection when it is started.
     *
     * @param target the configured {@code host:port}, which the peer's certificate must match
     * @param executor runs the listener's callbacks in order; a direct executor runs them on an event loop, where they
     *     must not block
     */
    public FramedClientCall newFramedCall(
            SocketAddress address, String target, byte[] preface, int frameLimit, Executor executor) {
        HostPort named = HostPort.parse(target, "address");
        return new FramedClientCall(connection -> connect(address, named, connection), preface, frameLimit, executor);
    }

    /**
     * Opens a connection without gRPC. What becomes of it, the connection tells its receiver.
     *
     * @param named the address under which the other end is known, for which it must have a certificate
     */
    public void connect(SocketAddress address, HostPort named, FrameConnection connection) {
        new Bootstrap()
                .group(eventLoops)
                .channelFactory(SharedSocket::new)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                .handler(new ChannelInitializer<SharedSocket>() {
                    @Override
                    protected void initChannel(SharedSocket channel) {
                        if (tls != null) {
                            channel.pipeline().addLast(tls.newClientHandler(named));
                        }
                        channel.pipeline().addLast(connection);
                    }
                })
                .connect(address)
                .addListener(done -> {
                    if (!done.isSuccess()) {
                        connection.failed(done.cause());
                    }
                });
    }

    private void retire(ManagedChannel channel) {
        others.removeIf(ManagedChannel::isTerminated);
        others.add(channel);
        channel.shutdown();
    }

    private ManagedChannel build(String address) {
        String uri = HostResolver.target(HostPort.parse(address, "address"), redirected.get(address));
        ManagedChannel channel = NettyChannelBuilder.forTarget(uri, credentials)
                .channelType(NioSocketChannel.class)
                .eventLoopGroup(eventLoops)
                .intercept(OUT_OF_CONTEXT)
                .executor(control)
                .offloadExecutor(control)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .maxInboundMessageSize(maxFrameBytes)
                // Peers are reached directly; the proxies of the machine are for the world outside.
                .proxyDetector(target -> null)
                .disableServiceConfigLookUp()
                .disableRetry()
                .build();
        if (closed) {
            // Calls on it fail at once, as they do on all others.
            channel.shutdownNow();
        }
        return channel;
    }

    /** Breaks off every call and waits for the connections to end. New ones fail from now on. */
    public void close(long timeoutMillis) {
        List<ManagedChannel> all;
        synchronized (this) {
            closed = true;
            all = new ArrayList<>(others);
            all.addAll(byAddress.values());
        }
        all.forEach(ManagedChannel::shutdownNow);
        Waiting.upTo(timeoutMillis, (time, unit) -> {
            for (ManagedChannel channel : all) {
                channel.awaitTermination(time, unit);
            }
        });
    }
}
