package dev.coracle.etcd.internal.call;

import dev.coracle.etcd.internal.wire.EtcdResponse;
import dev.coracle.etcd.internal.wire.RequestParser;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The registry of a server's gRPC methods, which also admits or refuses their calls. All methods must be added before a
 * port opens.
 */
public final class GrpcMethodRegistry extends HandlerRegistry {
    /** Handles a unary request. It runs on an event loop, so it must not block. */
    @FunctionalInterface
    public interface Unary<T> {
        CompletableFuture<EtcdResponse> answer(T request, EtcdCall call);
    }

    /** The handler for the calls of one gRPC method. */
    public static final class Method {
        private final boolean unary;
        private final ListenerFactory factory;

        private Method(boolean unary, ListenerFactory factory) {
            this.unary = unary;
            this.factory = factory;
        }

        public boolean isUnary() {
            return unary;
        }
    }

    /**
     * The maximum number of streams that get gRPC's default response buffer of 32 KiB. All other calls may buffer only
     * {@link #SHORT_QUEUE_BYTES}. This limit bounds the heap usage, because a buffer full of tiny responses takes ten
     * times its nominal size.
     */
    private static final int MAX_LONG_QUEUES = 64;

    private static final int SHORT_QUEUE_BYTES = 1 << 10;

    /**
     * The number of ticks (of about a second) for which this member may lag behind the cluster. After that, calls that
     * wait for state changes are closed, so that their clients switch to another member.
     */
    private static final int MAX_BEHIND_TICKS = 3;

    private static final Metadata.Key<String> HAS_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    private final Map<String, Method> methods = new HashMap<>();
    private final Map<String, ServerMethodDefinition<byte[], EtcdResponse>> definitions = new HashMap<>();
    private final ClientConnectionState.Capacity capacity;
    private final BooleanSupplier knowsLeader;
    private final BooleanSupplier isBehind;
    private final Runnable beforeStep;
    private final Semaphore longQueues = new Semaphore(MAX_LONG_QUEUES);

    /** The listeners of the gRPC calls that currently count toward the server's limit on concurrent calls. */
    private final Set<CallListener> listeners = ConcurrentHashMap.newKeySet();

    private volatile boolean stopped;

    /**
     * The number of consecutive calls of {@link #tick} at which this member lagged behind the cluster.
     *
     * <p>A lagging member's watches receive no events, so it must eventually close its clients' streams. Otherwise a
     * client could be granted a lock without being notified. That client would keep renewing its lease, and so would
     * keep the lock from all other clients.
     */
    private volatile long behindTicks;

    /**
     * Creates an empty registry of gRPC methods.
     *
     * @param beforeStep a test hook for injecting failures, which runs before each processing step of a call
     */
    public GrpcMethodRegistry(
            ServerResourceLimits limits, BooleanSupplier knowsLeader, BooleanSupplier isBehind, Runnable beforeStep) {
        this.isBehind = isBehind;
        this.knowsLeader = knowsLeader;
        this.beforeStep = beforeStep;
        capacity = new ClientConnectionState.Capacity(limits);
    }

    /** Creates the state of a new client connection, which tracks how much of each server limit the connection uses. */
    public ClientConnectionState connection() {
        return new ClientConnectionState(capacity);
    }

    /**
     * Starts counting a gRPC connection's requests against the server's limits. Must be called before the connection's
     * first frame is read.
     */
    public ClientConnectionState admit(Http2ConnectionHandler handler) {
        ClientConnectionState connection = connection();
        handler.decoder().frameListener(new ConnectionMemoryTracker(handler, connection));
        return connection;
    }

    /**
     * Creates a handler for a unary method without adding it to this registry. The handler is therefore not reachable
     * through gRPC.
     */
    public static <T> Method unary(RequestParser<T> parser, Unary<T> method) {
        return new Method(true, (admitted, needsLeader) -> new UnaryListener<>(admitted, parser, method));
    }

    public <T> void unary(String name, RequestParser<T> parser, Unary<T> method) {
        add(name, unary(parser, method));
    }

    public void stream(String name, Function<EtcdCall, StreamHandler> method) {
        add(
                name,
                new Method(
                        false,
                        (admitted, needsLeader) -> new StreamListener(
                                admitted, method, () -> needsLeader && !knowsLeader.getAsBoolean())));
    }

    /** Returns the method with the given full name, or null if it is not served. */
    public @Nullable Method find(String name) {
        return methods.get(name);
    }

    @Override
    public ServerMethodDefinition<?, ?> lookupMethod(String name, @Nullable String authority) {
        ServerMethodDefinition<byte[], EtcdResponse> served = definitions.get(name);
        return served != null
                ? served
                : ServerMethodDefinition.create(
                        BytesMarshaller.method(name, MethodType.UNKNOWN),
                        (grpc, headers) -> refuse(grpc, UnimplementedMethodErrors.status(name)));
    }

    /** Schedules a timeout check for each open call. One shared timer calls this method about once a second. */
    public void tick() {
        if (!stopped) {
            listeners.forEach(CallListener::maybeScheduleTick);
            long ticks = isBehind.getAsBoolean() ? behindTicks + 1 : 0;
            behindTicks = ticks;
            if (ticks > MAX_BEHIND_TICKS) {
                listeners.forEach(listener -> listener.call.endIfFollowing());
            }
        }
    }

    public int calls() {
        return listeners.size();
    }

    /**
     * Closes all open calls with the status UNAVAILABLE, so that clients resume their watches on another member.
     * Clients would not do that if the calls were left for gRPC to cancel.
     */
    public void stop() {
        stopped = true;
        listeners.forEach(listener -> listener.call.execute(() -> listener.call.close(EtcdErrors.STOPPED)));
    }

    private interface ListenerFactory {
        CallListener create(CallListener.Admitted admitted, boolean needsLeader);
    }

    private void add(String name, Method method) {
        methods.put(name, method);
        definitions.put(
                name,
                ServerMethodDefinition.create(
                        ResponseMarshaller.method(name, method.unary ? MethodType.UNARY : MethodType.BIDI_STREAMING),
                        (grpc, headers) -> begin(
                                method,
                                grpc,
                                ConnectionMemoryTracker.opening(),
                                "true".equals(headers.get(HAS_LEADER)))));
    }

    /**
     * Starts a call if the server's limits allow it, and refuses it otherwise. If this method throws, its caller must
     * end the call.
     *
     * @param needsLeader whether the client has asked for the call to fail if the cluster has no leader
     */
    public ServerCall.Listener<byte[]> begin(
            Method method, ServerCall<byte[], EtcdResponse> grpc, CallMemoryTracker intake, boolean needsLeader) {
        boolean unary = method.unary;
        if (needsLeader && !knowsLeader.getAsBoolean()) {
            return refuse(grpc, EtcdErrors.NO_LEADER);
        }
        if (!unary && behindTicks > MAX_BEHIND_TICKS) {
            return refuse(grpc, EtcdErrors.BEHIND);
        }
        ConcurrencyLimiter.Share places = unary ? intake.connection().calls : intake.connection().streams;
        CallListener listener = method.factory.create(
                new CallListener.Admitted(grpc, intake, beforeStep, released -> {
                    places.release(1);
                    listeners.remove(released);
                }),
                needsLeader);
        EtcdCall call = listener.call;
        Runnable start = () -> {
            listeners.add(listener);
            intake.open(call, unary);
            start(grpc, call, unary);
        };
        // Reserve one of the server's slots for concurrent calls. Only the listener releases the slot, so catch all
        // exceptions after this point and always return the listener to gRPC.
        if (!places.maybeTake(1)) {
            return refuse(grpc, EtcdErrors.TOO_MANY_REQUESTS);
        }
        try {
            start.run();
        } catch (RuntimeException | Error e) {
            call.fail(e);
        }
        return listener;
    }

    private void start(ServerCall<?, ?> grpc, EtcdCall call, boolean unary) {
        if (!unary && longQueues.tryAcquire()) {
            call.whenEnded(longQueues::release);
        } else {
            grpc.setOnReadyThreshold(SHORT_QUEUE_BYTES);
        }
        if (stopped) {
            call.close(EtcdErrors.STOPPED);
        } else {
            call.guard(call::requestNext);
        }
    }

    private static ServerCall.Listener<byte[]> refuse(ServerCall<?, ?> grpc, Status status) {
        grpc.close(status, new Metadata());
        return new ServerCall.Listener<>() {};
    }
}
