package dev.coracle.etcd.internal.call;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Counts the requests of one connection before gRPC sees them. gRPC reopens the connection's window as soon as data arrives, so
 * every stream can fill its own, and it tells tracers only of the message that a call has asked for. Confined to the
 * connection's event loop.
 */
final class Inbound extends Http2FrameListenerDecorator {
    /** The objects that hold one frame. They matter when frames are tiny. */
    private static final int FRAME_OVERHEAD_BYTES = 160;

    /** A stream outlasts its call until the client has taken the status and closed its side. */
    private static final int MAX_STREAMS_WITHOUT_CALL = 1024;

    /** gRPC begins a call while it handles the headers, because the server's executor is direct. */
    private static final ThreadLocal<Intake> OPENING = new ThreadLocal<>();

    private final Http2ConnectionHandler handler;
    private final Http2Connection.PropertyKey key;
    private final Connection connection;
    private int admittedCalls;

    Inbound(Http2ConnectionHandler handler, Connection connection) {
        super(handler.decoder().frameListener());
        this.handler = handler;
        this.connection = connection;
        // Otherwise the buffer that joins split frames grows with every read of a turn.
        handler.setDiscardAfterReads(1);
        key = handler.connection().newKey();
    }

    /** The intake of the call that is beginning on this thread. */
    static Intake opening() {
        return Objects.requireNonNull(OPENING.get(), "a call has begun outside of its headers");
    }

    @Override
    public void onHeadersRead(
            ChannelHandlerContext context,
            int id,
            Http2Headers headers,
            int dependency,
            short weight,
            boolean exclusive,
            int padding,
            boolean last)
            throws Http2Exception {
        Http2Stream stream = handler.connection().stream(id);
        Intake intake = stream.getProperty(key);
        if (intake != null) {
            // Requests have no trailers, and gRPC would take them for a second call.
            intake.reset(Http2Error.PROTOCOL_ERROR);
            return;
        }
        if (handler.connection().numActiveStreams() - admittedCalls > MAX_STREAMS_WITHOUT_CALL) {
            var unused = handler.resetStream(context, id, Http2Error.REFUSED_STREAM.code(), context.newPromise());
            return;
        }
        intake = new Intake(context, stream);
        stream.setProperty(key, intake);
        OPENING.set(intake);
        try {
            super.onHeadersRead(context, id, headers, dependency, weight, exclusive, padding, last);
        } finally {
            OPENING.set(null);
        }
    }

    @Override
    public int onDataRead(ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean last)
            throws Http2Exception {
        Intake intake = handler.connection().stream(id).getProperty(key);
        if (intake == null || (!data.isReadable() && !last) || !intake.maybeAdd(data.readableBytes())) {
            return padding;
        }
        // The frame is a slice of what was read from the socket, and would keep all of that in direct memory.
        ByteBuf copy = Unpooled.wrappedBuffer(ByteBufUtil.getBytes(data));
        try {
            return super.onDataRead(context, id, copy, padding, last);
        } finally {
            copy.release();
        }
    }

    @Override
    public void onWindowUpdateRead(ChannelHandlerContext context, int id, int increment) throws Http2Exception {
        Http2Stream stream = handler.connection().stream(id);
        Intake intake = stream == null ? null : stream.getProperty(key);
        if (intake != null) {
            intake.untouchedWindow += increment;
        }
        super.onWindowUpdateRead(context, id, increment);
    }

    /** The requests of one call, from their arrival until it asks for the next one or is done. */
    final class Intake {
        private final ChannelHandlerContext context;
        private final Http2Stream stream;

        /** The sizes of the frames that gRPC still holds, oldest first. */
        private final Deque<Integer> frames = new ArrayDeque<>(2);

        private long frameBytes;
        private int requestBytes;
        private boolean unary;
        private boolean done;

        /** What the window for responses would be if nothing had been sent since {@link #hasSentMore}. */
        private long untouchedWindow;

        /** Both are null if the call was refused at once. */
        private @Nullable Call call;

        private Budget.@Nullable Claim claim;

        private Intake(ChannelHandlerContext context, Http2Stream stream) {
            this.context = context;
            this.stream = stream;
        }

        EventExecutor loop() {
            return context.executor();
        }

        Connection connection() {
            return connection;
        }

        /** Whether any bytes of responses have gone to the socket since the last call of this method. */
        boolean hasSentMore() {
            long before = untouchedWindow;
            untouchedWindow = handler.encoder().flowController().windowSize(stream);
            return untouchedWindow != before;
        }

        /** Lets data in for a call. Without this, it is dropped. */
        void open(Call admitted, boolean isUnary) {
            claim = (isUnary ? connection.callRequests : connection.streamRequests)
                    .newClaim(() -> admitted.execute(() -> refuse(admitted)));
            admittedCalls++;
            call = admitted;
            unary = isUnary;
        }

        /** Whether the call is about to be refused. */
        boolean isEvicted() {
            return claim != null && claim.isEvicted();
        }

        private boolean maybeAdd(int bytes) {
            if (done || call == null || !call.isOpen() || isEvicted()) {
                return false;
            }
            frames.addLast(bytes);
            frameBytes += bytes;
            return recount();
        }

        /** Notes that gRPC has delivered a request, and returns whether it may be served. */
        boolean maybeServe(int bytes) {
            int unreadBytes = handler.decoder().flowController().unconsumedBytes(stream);
            while (!frames.isEmpty() && frameBytes - frames.getFirst() >= unreadBytes) {
                frameBytes -= frames.removeFirst();
            }
            // A request counts as it is after decompression.
            requestBytes = bytes;
            done = unary;
            // A refusal promises that a request has had no effect.
            return recount() && (!unary || Objects.requireNonNull(claim).maybePin());
        }

        void onServed() {
            requestBytes = 0;
            recount();
        }

        /** Gives all memory back, after the call has ended. */
        void release() {
            if (call != null) {
                frames.clear();
                frameBytes = 0;
                onServed();
                admittedCalls--;
            }
        }

        private boolean recount() {
            Budget.Claim own = Objects.requireNonNull(claim);
            own.resize(requestBytes + frameBytes + (long) frames.size() * FRAME_OVERHEAD_BYTES);
            return !own.isEvicted();
        }

        private void refuse(Call refused) {
            refused.close(Errors.TOO_MANY_REQUESTS);
            // This runs after gRPC's flush. A status waits behind responses that are not taken, and the requests with
            // it.
            refused.execute(() -> {
                if (!refused.hasEnded()) {
                    reset(Http2Error.ENHANCE_YOUR_CALM);
                }
            });
        }

        /** Ends the stream at once, and drops what is queued for it. */
        void reset(Http2Error error) {
            try {
                // gRPC frees a call when it hears of a reset, whether or not the socket takes ours.
                listener.onRstStreamRead(context, stream.id(), Http2Error.CANCEL.code());
            } catch (Http2Exception e) {
                handler.onError(context, false, e);
            }
            var unused = handler.resetStream(context, stream.id(), error.code(), context.newPromise());
            // Netty would keep the queued responses until the socket has taken the reset.
            handler.closeStream(stream, context.newSucceededFuture());
            handler.flush(context);
        }
    }
}
