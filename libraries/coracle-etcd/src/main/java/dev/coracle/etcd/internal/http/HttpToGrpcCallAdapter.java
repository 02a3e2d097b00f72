package dev.coracle.etcd.internal.http;

import dev.coracle.etcd.internal.call.CallMemoryTracker;
import dev.coracle.etcd.internal.call.ClientConnectionState;
import dev.coracle.etcd.internal.call.EtcdErrors;
import dev.coracle.etcd.internal.call.GrpcMethodRegistry;
import dev.coracle.etcd.internal.json.EtcdMessageSchemas;
import dev.coracle.etcd.internal.json.JsonResponse;
import dev.coracle.etcd.internal.json.ProtobufMessageSchema;
import dev.coracle.etcd.internal.wire.EtcdResponse;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufOutputStream;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.Http2Error;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Adapts one HTTP request and its response to a gRPC server call. Confined to the connection's event loop. The listener
 * is never called reentrantly, from within a method that it has called.
 */
final class HttpToGrpcCallAdapter extends ServerCall<byte[], EtcdResponse> {
    /**
     * The timeout, in ticks of about a second each. It limits both the wait for a request's body, and the wait for a
     * client that has stopped reading the response.
     */
    private static final int PATIENCE_TICKS = 30;

    /**
     * The number of unsent bytes at which {@code isReady()} returns false, so that a streaming call stops producing
     * responses.
     */
    private static final int QUEUE_BYTES = 1 << 10;

    private final JsonApiGateway gateway;
    private final ChannelHandlerContext context;
    private final HttpResponseSender link;
    private final CallMemoryTracker intake;
    private final HttpHeaders headers = new DefaultHttpHeaders();
    private final Future<?> timer;

    // The next four fields start with placeholder values, which are never replaced if the request is refused
    // immediately.
    private Listener<byte[]> listener = new Listener<>() {};
    private RequestBody body = new RequestBody(EtcdMessageSchemas.EMPTY, false);
    private ProtobufMessageSchema responseType = EtcdMessageSchemas.EMPTY;
    private boolean streamed;

    private @Nullable Future<?> deadline;
    private boolean omitsBody;
    private boolean received;
    private int wantedRequests;
    private boolean begun;

    /**
     * Whether the response is complete or the HTTP connection or stream has closed. Nothing more is sent after that.
     */
    private boolean finished;

    private boolean closed;
    private long unsentBytes;
    private long progress;
    private int receivingTicks;
    private int stalledTicks;

    HttpToGrpcCallAdapter(
            JsonApiGateway gateway,
            ChannelHandlerContext context,
            ClientConnectionState connection,
            HttpResponseSender link) {
        this.gateway = gateway;
        this.context = context;
        this.link = link;
        intake = new JsonIntake(connection);
        timer = gateway.everyTick(context, this::onTick);
    }

    void omitBody() {
        omitsBody = true;
    }

    /** Sets a timeout after which the call ends with DEADLINE_EXCEEDED. */
    void endAfter(long nanos) {
        deadline = context.executor()
                .schedule(
                        () -> close(Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded")),
                        nanos,
                        TimeUnit.NANOSECONDS);
    }

    void serve(
            GrpcMethodRegistry methods,
            GrpcMethodRegistry.Method method,
            ProtobufMessageSchema request,
            ProtobufMessageSchema response,
            boolean needsLeader) {
        streamed = !method.isUnary();
        body = new RequestBody(request, streamed);
        responseType = response;
        listener = methods.begin(method, this, intake, needsLeader);
    }

    void maybeAskForBody() {
        if (!finished) {
            link.sendContinue();
        }
    }

    void onContent(ByteBuf piece) {
        if (finished || !intake.takesData()) {
            return;
        }
        if (body.maybeAdd(piece)) {
            intake.recount();
        } else {
            refuseSize();
        }
    }

    /** Called when the whole request body has arrived. */
    void onReceived() {
        received = true;
        deliver();
    }

    /** Called when the response has been sent, or can no longer be sent. */
    void onClosed() {
        if (!closed) {
            closed = true;
            finished = true;
            timer.cancel(false);
            if (deadline != null) {
                deadline.cancel(false);
            }
            body.drop();
            later(() -> listener.onComplete());
        }
    }

    private void onTick() {
        long before = progress;
        progress = link.progress();
        stalledTicks = unsentBytes > 0 && progress == before ? stalledTicks + 1 : 0;
        if (stalledTicks >= PATIENCE_TICKS) {
            link.reset();
        } else if (!received && ++receivingTicks >= PATIENCE_TICKS) {
            refuse(
                    HttpResponseStatus.REQUEST_TIMEOUT,
                    Status.DEADLINE_EXCEEDED.withDescription(
                            "request: its body must be complete within " + PATIENCE_TICKS + " s"));
        }
    }

    @Override
    public void request(int count) {
        wantedRequests += count;
        if (received) {
            later(this::deliver);
        }
    }

    private void deliver() {
        if (finished || wantedRequests == 0 || !body.hasNext() || !intake.takesData()) {
            return;
        }
        wantedRequests--;
        try {
            listener.onMessage(body.next());
            if (!body.hasNext()) {
                listener.onHalfClose();
            }
        } catch (RuntimeException | Error e) {
            close(EtcdErrors.of(e));
        }
    }

    @Override
    public void sendHeaders(Metadata unused) {
        // Do nothing yet. The HTTP headers are sent with the first message, because the HTTP status depends on whether
        // the call fails before that.
    }

    @Override
    public void sendMessage(EtcdResponse response) {
        send(response, !streamed);
    }

    @Override
    public void close(Status status, Metadata unused) {
        close(status);
    }

    void close(Status status) {
        if (!status.isOk()) {
            send(begun ? PlainHttpResponse.streamError(status) : PlainHttpResponse.error(status), true);
        } else if (!finished) {
            maybeBegin(HttpResponseStatus.OK, PlainHttpResponse.JSON);
            write(Unpooled.EMPTY_BUFFER, true);
        }
    }

    void refuseVerb(String allowed) {
        headers.set(HttpHeaderNames.ALLOW, allowed);
        refuse(
                HttpResponseStatus.METHOD_NOT_ALLOWED,
                Status.UNIMPLEMENTED.withDescription("Method Not Allowed: use " + allowed));
    }

    void refuseSize() {
        refuse(HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE, EtcdErrors.TOO_LARGE);
    }

    /**
     * Rejects a request that has not been fully received, with an explicit HTTP status instead of the one derived from
     * the gRPC code.
     */
    void refuse(HttpResponseStatus status, Status reason) {
        send(PlainHttpResponse.error(status, reason), true);
    }

    private void send(EtcdResponse response, boolean last) {
        if (finished) {
            return;
        }
        int size = response.size();
        ByteBuf content = omitsBody ? Unpooled.EMPTY_BUFFER : encode(response, size);
        if (last && !begun) {
            headers.set(HttpHeaderNames.CONTENT_LENGTH, size);
        }
        if (response instanceof PlainHttpResponse page) {
            maybeBegin(page.status(), page.contentType());
        } else {
            maybeBegin(HttpResponseStatus.OK, PlainHttpResponse.JSON);
        }
        write(content, last);
    }

    private ByteBuf encode(EtcdResponse response, int size) {
        ByteBuf content = context.alloc().ioBuffer(size);
        try {
            response.writeTo(new ByteBufOutputStream(content));
            return content.retain();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            content.release();
        }
    }

    private void maybeBegin(HttpResponseStatus status, String contentType) {
        if (!begun) {
            begun = true;
            link.sendHead(
                    status,
                    headers.set(HttpHeaderNames.CONTENT_TYPE, contentType).set("x-content-type-options", "nosniff"));
        }
    }

    private void write(ByteBuf content, boolean last) {
        // Count one extra byte, so that even an empty final chunk counts as unsent data and a client that does not read
        // it times out.
        int size = content.readableBytes() + 1;
        finished = last;
        unsentBytes += size;
        link.send(content, last).addListener(written -> {
            boolean wasReady = unsentBytes < QUEUE_BYTES;
            unsentBytes -= size;
            if (!written.isSuccess()) {
                later(this::reset);
            } else if (!wasReady && isReady()) {
                later(() -> listener.onReady());
            }
        });
    }

    private void reset() {
        if (!closed) {
            link.reset();
        }
    }

    private void later(Runnable task) {
        try {
            context.executor().execute(task);
        } catch (RejectedExecutionException e) {
            // Drop the task. The executor rejects tasks only after the server has shut down, which ends all calls.
        }
    }

    @Override
    public boolean isReady() {
        return !closed && unsentBytes < QUEUE_BYTES;
    }

    @Override
    public boolean isCancelled() {
        return closed;
    }

    @Override
    public MethodDescriptor<byte[], EtcdResponse> getMethodDescriptor() {
        throw new UnsupportedOperationException("only gRPC's own calls have a descriptor");
    }

    private final class JsonIntake extends CallMemoryTracker {
        private long seenProgress;

        JsonIntake(ClientConnectionState connection) {
            super(context.executor(), connection);
        }

        @Override
        protected long unreadBytes() {
            return body.memoryBytes();
        }

        @Override
        protected boolean hasSentMore() {
            long before = seenProgress;
            seenProgress = link.progress();
            return seenProgress != before;
        }

        @Override
        protected void reset(Http2Error unused) {
            HttpToGrpcCallAdapter.this.reset();
        }

        @Override
        protected EtcdResponse encode(EtcdResponse response) {
            return response instanceof PlainHttpResponse
                    ? response
                    : new JsonResponse(response, responseType, streamed, gateway.maxResponseBytes());
        }
    }
}
