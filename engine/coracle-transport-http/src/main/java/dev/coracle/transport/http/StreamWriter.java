package dev.coracle.transport.http;

import static dev.coracle.transport.http.NettyFutureUtils.ignore;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.concurrent.Future;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes one of the two streams on which messages go to a peer (one for appends, one for all other messages). The peer
 * opens the stream with an HTTP request. Queued messages are sent as one batch when the connection is writable, and are
 * dropped if the connection is lost.
 */
final class StreamWriter {
    private static final Logger LOG = LoggerFactory.getLogger(HttpTransport.class);

    private static final int BATCH_BYTES = 256 << 10;
    private static final int LEAST_BUFFER_BYTES = 256;
    private static final int SIGNS_OF_LIFE = 3;

    private final PeerConnections link;
    private final TransportContext context;
    private final StreamType type;
    private final ArrayDeque<QueuedMessage> queue = new ArrayDeque<>();
    private volatile @Nullable Attached current;

    StreamWriter(PeerConnections link, StreamType type) {
        this.link = link;
        this.context = link.context;
        this.type = type;
    }

    /**
     * Checks whether the peer has this stream open. May be called from any thread, but the result is stable only on the
     * event loop.
     */
    boolean isAttached() {
        return current != null;
    }

    /** Starts streaming on a connection that the peer has opened, and closes any earlier connection as stale. */
    void attach(Channel channel) {
        Attached older = current;
        if (older != null) {
            older.endOrderly();
            link.dropAll(queue);
        }
        current = new Attached(channel);
        LOG.debug("stream {} to {}: open", type.path, link.name());
        link.activate();
    }

    /** Handles the closing of a connection. */
    void detached(Channel channel) {
        Attached attached = current;
        if (attached != null && attached.channel.equals(channel)) {
            lost(attached, "the connection ended");
        }
    }

    private void lost(Attached attached, String trouble) {
        attached.stop();
        current = null;
        link.deactivate("stream " + type.path + " to it: " + trouble);
        link.dropAll(queue);
        // Report lost messages even if the queue was empty, because the messages written last may not have reached the
        // peer.
        link.drop();
    }

    /** Closes the stream gracefully, after writing whatever the connection accepts immediately. */
    void finish() {
        Attached attached = current;
        if (attached != null) {
            pump();
            current = null;
            attached.endOrderly();
        }
        link.dropAll(queue);
    }

    void add(QueuedMessage queued) {
        queue.add(queued);
    }

    /** Writes queued messages while the connection is writable. */
    void pump() {
        Attached attached = current;
        if (attached == null || queue.isEmpty()) {
            return;
        }
        while (!queue.isEmpty() && attached.channel.isWritable()) {
            attached.write(nextBatch(attached));
        }
        attached.channel.flush();
        if (queue.isEmpty()) {
            link.caughtUp();
        }
    }

    private ByteBuf nextBatch(Attached attached) {
        QueuedMessage first = queue.remove();
        // Allocate the message's protobuf size plus a little extra for framing. The buffer may still have to grow,
        // because the frame format for appends uses longer length fields than protobuf does.
        ByteBuf batch = attached.channel.alloc().buffer(first.sizeBytes() + LEAST_BUFFER_BYTES);
        QueuedMessage next = first;
        do {
            attached.encoder.encode(next.message(), next.sizeBytes(), batch);
            link.release(next);
            next = batch.readableBytes() < BATCH_BYTES ? queue.poll() : null;
        } while (next != null);
        context.config.listener.sent(link.peer, batch.readableBytes());
        return batch;
    }

    /** Resumes writing when the connection may have become writable. */
    void writabilityChanged(Channel channel) {
        Attached attached = current;
        if (attached != null && attached.channel.equals(channel)) {
            pump();
        }
    }

    /** The state of the connection that currently carries the stream. */
    private final class Attached {
        final Channel channel;
        final FrameEncoder encoder = type.newEncoder();
        private final Future<?> beating;
        private final ChannelFutureListener onWritten = this::written;
        private int writing;
        private int beatsWithoutProgress;

        Attached(Channel channel) {
            this.channel = channel;
            long period = Math.max(1, context.config.silenceTimeout.toNanos() / SIGNS_OF_LIFE);
            beating = context.loop.scheduleAtFixedRate(this::beat, period, period, TimeUnit.NANOSECONDS);
        }

        void write(ByteBuf bytes) {
            writing++;
            ignore(channel.write(new DefaultHttpContent(bytes)).addListener(onWritten));
        }

        private void written(ChannelFuture future) {
            writing--;
            beatsWithoutProgress = 0;
        }

        private void beat() {
            if (writing == 0) {
                beatsWithoutProgress = 0;
            } else if (++beatsWithoutProgress > SIGNS_OF_LIFE) {
                lost(this, "it reads nothing");
                ignore(channel.close());
                return;
            }
            if (channel.isWritable()) {
                ByteBuf bytes = channel.alloc().buffer(LEAST_BUFFER_BYTES);
                encoder.encodeLinkHeartbeat(bytes);
                write(bytes);
                channel.flush();
            }
        }

        void stop() {
            beating.cancel(false);
        }

        void endOrderly() {
            stop();
            ignore(channel.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT).addListener(ChannelFutureListener.CLOSE));
            // Force the close after a timeout, because a peer that does not read would never see the end of the stream.
            ignore(context.later(() -> ignore(channel.close()), context.config.silenceTimeout.toNanos()));
        }
    }
}
