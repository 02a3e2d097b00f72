package dev.coracle.etcd.internal.call;

import dev.coracle.codec.CodecException;
import dev.coracle.etcd.internal.wire.Parser;
import dev.coracle.transport.grpc.internal.support.ReadyThresholds;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The methods of a server, and the admission of their calls. All methods are added before a port opens. */
public final class Methods extends HandlerRegistry {
    /** Answers a request. It runs on an event loop, so it must not block. */
    @FunctionalInterface
    public interface Unary<T> {
        CompletableFuture<byte[]> answer(T request, Call call);
    }

    /** As in etcd, a stream that requires a leader outlasts an ordinary election. */
    private static final int MAX_LEADERLESS_TICKS = 3;

    /**
     * gRPC queues 32 KiB of responses for a call before it is no longer ready, and tiny ones take ten times their size. Only so
     * many streams get that much. All other calls get {@link #SHORT_QUEUE_BYTES}.
     */
    private static final int MAX_LONG_QUEUES = 64;

    private static final int SHORT_QUEUE_BYTES = 1 << 10;

    private static final Metadata.Key<String> HAS_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    private final Map<String, ServerMethodDefinition<byte[], byte[]>> methods = new HashMap<>();
    private final BooleanSupplier knowsLeader;
    private final Duration tick;
    private final Semaphore calls;
    private final Semaphore streams;
    private final Semaphore longQueues = new Semaphore(MAX_LONG_QUEUES);
    private final Budget callBudget;
    private final Budget streamBudget;
    private final long maxUnsentBytes;
    private final AtomicLong unsentBytes = new AtomicLong();
    private final Set<Call> open = ConcurrentHashMap.newKeySet();
    private volatile boolean stopped;

    /** Calls {@link StreamHandler#onTick} once per {@code tick}. */
    public Methods(Limits limits, Duration tick, BooleanSupplier knowsLeader) {
        this.knowsLeader = knowsLeader;
        this.tick = tick;
        calls = new Semaphore(limits.calls());
        streams = new Semaphore(limits.streams());
        callBudget = new Budget(limits.bufferedBytes());
        streamBudget = new Budget(limits.bufferedBytes());
        maxUnsentBytes = limits.bufferedBytes();
    }

    /** Counts the requests of a connection. It must be called before the connection's first frame is read. */
    public void admit(Http2ConnectionHandler connection) {
        connection.decoder().frameListener(new Inbound(connection, callBudget, streamBudget));
    }

    public <T> void unary(String name, Parser<T> parser, Unary<T> method) {
        add(name, MethodType.UNARY, calls, (call, loop, needsLeader) -> new UnaryListener<>(call, parser, method));
    }

    public void stream(String name, Function<Call, StreamHandler> method) {
        add(
                name,
                MethodType.BIDI_STREAMING,
                streams,
                (call, loop, needsLeader) -> new StreamListener(call, loop, needsLeader, method.apply(call)));
    }

    @Override
    public ServerMethodDefinition<?, ?> lookupMethod(String name, @Nullable String authority) {
        ServerMethodDefinition<byte[], byte[]> served = methods.get(name);
        return served != null
                ? served
                : ServerMethodDefinition.create(
                        BytesMarshaller.method(name, MethodType.UNKNOWN),
                        (grpc, headers) -> refuse(grpc, Unserved.status(name)));
    }

    /** Ends all calls as unavailable. If gRPC canceled them instead, clients would not resume their watches elsewhere. */
    public void stop() {
        stopped = true;
        open.forEach(call -> call.execute(() -> call.close(Errors.STOPPED)));
    }

    private interface ListenerFactory {
        Listener create(Call call, EventExecutor loop, boolean needsLeader);
    }

    private void add(String name, MethodType type, Semaphore places, ListenerFactory listeners) {
        methods.put(name, ServerMethodDefinition.create(BytesMarshaller.method(name, type), (grpc, headers) -> {
            boolean needsLeader = "true".equals(headers.get(HAS_LEADER));
            if (needsLeader && !knowsLeader.getAsBoolean()) {
                return refuse(grpc, Errors.NO_LEADER);
            }
            Inbound.Intake intake = Inbound.opening();
            if (!places.tryAcquire()) {
                return refuse(grpc, Errors.TOO_MANY_REQUESTS);
            }
            Call call = new Call(grpc, intake, unsentBytes, maxUnsentBytes);
            intake.open(call, type == MethodType.UNARY);
            if (type != MethodType.UNARY && longQueues.tryAcquire()) {
                call.whenEnded(longQueues::release);
            } else {
                ReadyThresholds.set(grpc, SHORT_QUEUE_BYTES);
            }
            Listener listener = listeners.create(call, intake.loop(), needsLeader);
            open.add(call);
            call.whenEnded(() -> {
                open.remove(call);
                listener.whenIdle(() -> {
                    intake.release();
                    places.release();
                });
            });
            if (stopped) {
                call.close(Errors.STOPPED);
            } else {
                call.requestNext();
            }
            return listener;
        }));
    }

    private static ServerCall.Listener<byte[]> refuse(ServerCall<byte[], byte[]> grpc, Status status) {
        grpc.close(status, new Metadata());
        return new ServerCall.Listener<>() {};
    }

    private abstract static class Listener extends ServerCall.Listener<byte[]> {
        final Call call;

        Listener(Call call) {
            this.call = call;
        }

        abstract void handle(byte[] request) throws CodecException;

        /** Runs a task on the event loop when a call that has ended has no more work under way. */
        abstract void whenIdle(Runnable task);

        @Override
        public void onMessage(byte[] request) {
            try {
                if (call.isOpen() && call.intake().maybeServe(request.length)) {
                    handle(request);
                }
            } catch (CodecException | RuntimeException e) {
                call.close(Errors.of(e));
            }
        }

        @Override
        public void onComplete() {
            call.onEnded();
        }

        @Override
        public void onCancel() {
            call.onEnded();
        }
    }

    private static final class UnaryListener<T> extends Listener {
        private final Parser<T> parser;
        private final Unary<T> method;
        private @Nullable CompletableFuture<byte[]> answer;

        UnaryListener(Call call, Parser<T> parser, Unary<T> method) {
            super(call);
            this.parser = parser;
            this.method = method;
        }

        @Override
        void handle(byte[] request) throws CodecException {
            answer = method.answer(parser.parse(request), call);
            call.whenDone(answer, response -> {
                if (call.send(response)) {
                    call.close(Status.OK);
                }
            });
        }

        @Override
        public void onHalfClose() {
            if (answer == null && !call.intake().isEvicted()) {
                call.close(Status.INVALID_ARGUMENT.withDescription("request: it is missing; send one message"));
            }
        }

        /** A canceled call keeps its place and its bytes until its work is done, or canceling would get around the limits. */
        @Override
        void whenIdle(Runnable task) {
            if (answer == null || answer.isDone()) {
                task.run();
            } else {
                var unused = answer.whenComplete((response, failure) -> call.execute(task));
            }
        }
    }

    private final class StreamListener extends Listener {
        private final StreamHandler handler;
        private final boolean needsLeader;
        private final Future<?> ticks;
        private int leaderlessTicks;

        StreamListener(Call call, EventExecutor loop, boolean needsLeader, StreamHandler handler) {
            super(call);
            this.handler = handler;
            this.needsLeader = needsLeader;
            ticks = loop.scheduleWithFixedDelay(
                    () -> call.guard(this::onTick), tick.toNanos(), tick.toNanos(), TimeUnit.NANOSECONDS);
        }

        private void onTick() {
            leaderlessTicks = needsLeader && !knowsLeader.getAsBoolean() ? leaderlessTicks + 1 : 0;
            if (leaderlessTicks > MAX_LEADERLESS_TICKS) {
                call.close(Errors.NO_LEADER);
            } else {
                handler.onTick();
            }
        }

        @Override
        void handle(byte[] request) throws CodecException {
            handler.onRequest(request);
        }

        @Override
        public void onHalfClose() {
            // An evicted call has dropped a request, and must not end as if all were answered.
            if (!call.intake().isEvicted()) {
                call.guard(handler::onHalfClose);
            }
        }

        @Override
        public void onReady() {
            call.onDrained();
            call.guard(handler::onReady);
        }

        @Override
        void whenIdle(Runnable task) {
            ticks.cancel(false);
            task.run();
        }
    }
}
