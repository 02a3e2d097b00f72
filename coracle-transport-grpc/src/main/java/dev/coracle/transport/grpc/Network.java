package dev.coracle.transport.grpc;

import dev.coracle.node.transport.DaemonThreads;
import dev.coracle.node.transport.HostPort;
import dev.coracle.node.transport.Waiting;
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
import io.netty.util.concurrent.Future;
import java.net.InetAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connections to other nodes, one an address, and the threads that serve them.
 *
 * <p>gRPC waits longer and longer, up to two minutes, before it dials an address again that did not answer. Here the
 * users of a connection decide: one that failed is given back, and the next who asks gets a fresh one, which dials at
 * once.
 */
final class Network {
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
    private static final int CALL_THREADS = 4;
    private static final int CONTROL_THREADS = 2;

    /** gRPC takes no less. Only calls without a deadline of their own, snapshots, depend on it. */
    static final long KEEP_ALIVE_SECONDS = 10;

    /**
     * gRPC's default. On a slow line the answer to a ping waits behind what is on its way already, a part of a snapshot
     * for example: a short time would break the connection that works.
     */
    static final long KEEP_ALIVE_TIMEOUT_SECONDS = 20;

    final EventLoopGroup eventLoops;

    /** Runs the handlers of incoming requests, which the application can block. */
    final ThreadPoolExecutor executor = DaemonThreads.pool("coracle-call", CALL_THREADS);

    /** Hands answers to their callers, whose codecs can block. */
    final ThreadPoolExecutor answers = DaemonThreads.pool("coracle-call-answer", CALL_THREADS);

    /** Sends frames, and fails calls, also at their deadlines. Runs no handler, no caller's codec and no look-up. */
    final ThreadPoolExecutor control = DaemonThreads.pool("coracle-call-control", CONTROL_THREADS);

    private final List<ThreadPoolExecutor> pools = List.of(executor, answers, control);

    /** Ends requests whose time is up. Its thread begins with the first one. */
    final ScheduledThreadPoolExecutor timer = Threads.scheduler("coracle-call-timer");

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

    Network(ChannelCredentials credentials, int ioThreads, int maxFrameBytes, int maxConnections) {
        this.credentials = credentials;
        tls = FrameTls.of(credentials);
        this.maxFrameBytes = maxFrameBytes;
        this.maxConnections = maxConnections;
        eventLoops = Threads.eventLoops("coracle-net", ioThreads);
    }

    /** Sets who hears of errors that end a thread of calls. To be called before the first call. */
    void onError(Consumer<Throwable> listener) {
        for (ThreadPoolExecutor pool : pools) {
            ThreadFactory threads = pool.getThreadFactory();
            pool.setThreadFactory(task -> {
                Thread thread = threads.newThread(task);
                thread.setUncaughtExceptionHandler((ended, error) -> listener.accept(error));
                return thread;
            });
        }
    }

    /** Runs a task that fails a call: at its deadline, or when the network is closed. */
    ScheduledFuture<?> atDeadline(long leftNanos, Runnable expire) {
        return timer.schedule(() -> control.execute(expire), leftNanos, TimeUnit.NANOSECONDS);
    }

    /**
     * The connection to an address.
     *
     * @throws IllegalArgumentException if it is no address
     */
    synchronized ManagedChannel channel(String address) {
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
    synchronized void discard(String address, ManagedChannel channel) {
        if (byAddress.remove(address, channel)) {
            retire(channel);
        }
    }

    /** Makes calls to an address go to {@code actual}; with null, to wherever its name leads. */
    synchronized void redirect(String address, @Nullable InetAddress actual) {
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
    synchronized ManagedChannel openChannel(String address) {
        ManagedChannel channel = build(address);
        others.removeIf(ManagedChannel::isTerminated);
        others.add(channel);
        return channel;
    }

    /** Tells whether connections without gRPC can be opened: under TLS its certificates must be readable. */
    boolean opensFrames() {
        return tls != null || credentials instanceof InsecureChannelCredentials;
    }

    /**
     * Opens a connection without gRPC. What becomes of it, the connection tells its receiver.
     *
     * @param named the address under which the other end is known, for which it must have a certificate
     */
    void connect(SocketAddress address, HostPort named, FrameConnection connection) {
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
    void closeConnections(long timeoutMillis) {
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

    /** Ends the threads. */
    void closeThreads(long timeoutMillis) {
        pools.forEach(ThreadPoolExecutor::shutdown);
        pools.forEach(pool -> Waiting.upTo(timeoutMillis / pools.size(), pool::awaitTermination));
        Future<?> ended = eventLoops.shutdownGracefully(0, timeoutMillis, TimeUnit.MILLISECONDS);
        Waiting.upTo(timeoutMillis, ended::await);
        // Calls that are still open have their answers behind a blocked thread. Their deadlines are brought forward.
        List.copyOf(timer.getQueue()).forEach(Runnable::run);
        timer.shutdownNow();
    }
}
