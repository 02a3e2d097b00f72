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
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;

/**
 * Tracks the memory of one connection's requests at the HTTP/2 level, before gRPC sees them. Confined to the
 * connection's event loop.
 *
 * <p>gRPC's own mechanisms cannot limit this memory. gRPC reopens the connection's flow-control window as soon as data
 * arrives, so every stream can buffer a full window. Its stream tracers do not see that buffered data.
 */
final class ConnectionMemoryTracker extends Http2FrameListenerDecorator {
    /** The approximate heap overhead of one buffered frame, which matters when frames are tiny. */
    private static final int FRAME_OVERHEAD_BYTES = 160;

    /**
     * The maximum number of HTTP/2 streams per connection that may be open without an active gRPC call. A stream stays
     * open after its call has ended, until the client has read the final status and closed its side.
     */
    private static final int MAX_STREAMS_WITHOUT_CALL = 1024;

    /**
     * Passes an HTTP/2 stream's {@code CallMemoryTracker} to the gRPC call that is created for the stream. A
     * thread-local works because the server uses a direct executor, so gRPC starts the call on the thread that reads
     * the stream's headers.
     */
    private static final ThreadLocal<CallMemoryTracker> OPENING = new ThreadLocal<>();

    private final Http2ConnectionHandler handler;
    private final Http2Connection.PropertyKey key;
    private final ClientConnectionState connection;
    private int admittedCalls;

    ConnectionMemoryTracker(Http2ConnectionHandler handler, ClientConnectionState connection) {
        super(handler.decoder().frameListener());
        this.handler = handler;
        this.connection = connection;
        // Make Netty discard consumed bytes after each socket read. Otherwise the buffer in which Netty reassembles
        // partly received frames keeps growing for as long as data arrives.
        handler.setDiscardAfterReads(1);
        key = handler.connection().newKey();
    }

    /** Returns the tracker of request memory for the gRPC call that is starting on this thread. */
    static CallMemoryTracker opening() {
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
        StreamIntake intake = stream.getProperty(key);
        if (intake != null) {
            // Reset the stream on a second HEADERS frame. gRPC requests have no trailers, and gRPC would mistake them
            // for the start of another call.
            intake.reset(Http2Error.PROTOCOL_ERROR);
            return;
        }
        if (handler.connection().numActiveStreams() - admittedCalls > MAX_STREAMS_WITHOUT_CALL) {
            var unused = handler.resetStream(context, id, Http2Error.REFUSED_STREAM.code(), context.newPromise());
            return;
        }
        intake = new StreamIntake(context, stream);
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
        StreamIntake intake = handler.connection().stream(id).getProperty(key);
        if (intake == null || (!data.isReadable() && !last) || !intake.maybeAdd(data.readableBytes())) {
            return padding;
        }
        // Copy the data. The frame is a slice of a larger socket read buffer, and would keep that whole buffer in
        // direct memory.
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
        StreamIntake intake = stream == null ? null : stream.getProperty(key);
        if (intake != null) {
            intake.untouchedWindow += increment;
        }
        super.onWindowUpdateRead(context, id, increment);
    }

    /** Accounts for the request memory of one gRPC call. */
    private final class StreamIntake extends CallMemoryTracker {
        private final ChannelHandlerContext context;
        private final Http2Stream stream;

        /**
         * The sizes of this stream's received HTTP/2 frames that gRPC has buffered but not yet consumed, oldest first.
         */
        private final Deque<Integer> frames = new ArrayDeque<>(2);

        private long frameBytes;

        /**
         * The size that the stream's outbound flow-control window would have if nothing had been sent since the last
         * call of {@link #hasSentMore}. If the actual size differs, data has been sent.
         */
        private long untouchedWindow;

        private StreamIntake(ChannelHandlerContext context, Http2Stream stream) {
            super(context.executor(), connection);
            this.context = context;
            this.stream = stream;
        }

        @Override
        protected boolean hasSentMore() {
            long before = untouchedWindow;
            untouchedWindow = handler.encoder().flowController().windowSize(stream);
            return untouchedWindow != before;
        }

        @Override
        void open(EtcdCall admitted, boolean isUnary) {
            super.open(admitted, isUnary);
            admittedCalls++;
        }

        private boolean maybeAdd(int bytes) {
            if (!takesData()) {
                return false;
            }
            frames.addLast(bytes);
            frameBytes += bytes;
            return recount();
        }

        @Override
        boolean maybeServe(int bytes) {
            int unreadBytes = handler.decoder().flowController().unconsumedBytes(stream);
            while (!frames.isEmpty() && frameBytes - frames.getFirst() >= unreadBytes) {
                frameBytes -= frames.removeFirst();
            }
            return super.maybeServe(bytes);
        }

        @Override
        void release() {
            if (wasOpened()) {
                frames.clear();
                frameBytes = 0;
                super.release();
                admittedCalls--;
            }
        }

        @Override
        protected long unreadBytes() {
            return frameBytes + (long) frames.size() * FRAME_OVERHEAD_BYTES;
        }

        @Override
        protected void reset(Http2Error error) {
            try {
                // Simulate a reset from the client, so that gRPC frees the call even if our own reset cannot be written
                // to the socket.
                listener.onRstStreamRead(context, stream.id(), Http2Error.CANCEL.code());
            } catch (Http2Exception e) {
                handler.onError(context, false, e);
            }
            var unused = handler.resetStream(context, stream.id(), error.code(), context.newPromise());
            // Close the stream now, or Netty would keep the queued responses until the reset is written to the socket.
            handler.closeStream(stream, context.newSucceededFuture());
            handler.flush(context);
        }
    }
}
