package dev.coracle.transport.http;

import static dev.coracle.transport.http.NettyFutureUtils.ignore;

import dev.coracle.codec.CodecException;
import dev.coracle.node.transport.HostPort;
import dev.coracle.raft.Message;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads one of the two streams on which a peer's messages arrive (one for appends, one for all other messages), and
 * reopens the stream whenever it is lost. While the local node's queue is full, reading pauses and TCP slows the sender
 * down, so no message is dropped while the connection lasts.
 */
final class StreamReader {
    private static final Logger LOG = LoggerFactory.getLogger(HttpTransport.class);

    private static final int OK = 200;
    private static final long FIRST_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long LONGEST_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(16);

    private final PeerConnections link;
    private final TransportContext context;
    private final StreamType type;
    private final RepeatedFailureLogger troubles;
    private @Nullable Attempt current;
    private @Nullable Future<?> nextAttempt;

    StreamReader(PeerConnections link, StreamType type) {
        this.link = link;
        this.context = link.context;
        this.type = type;
        troubles = new RepeatedFailureLogger("stream " + type.path + " from " + link.name());
    }

    /** Requests the stream, unless an attempt is already in progress or scheduled. */
    void start() {
        HostPort address = link.address();
        if (current == null && nextAttempt == null && address != null) {
            current = new Attempt(address);
            current.open();
        }
    }

    void stop() {
        if (nextAttempt != null) {
            nextAttempt.cancel(false);
            nextAttempt = null;
        }
        if (current != null) {
            Attempt attempt = current;
            current = null;
            attempt.watchdog.stop();
            attempt.close();
        }
    }

    private void lost(Attempt attempt, String trouble) {
        attempt.watchdog.stop();
        if (attempt != current) {
            return;
        }
        current = null;
        troubles.note(trouble);
        if (attempt.refusal == null) {
            link.deactivate("stream " + type.path + ": " + trouble);
        }
        nextAttempt = context.later(
                () -> {
                    nextAttempt = null;
                    start();
                },
                context.config.redialInterval.toNanos());
    }

    /** One attempt to open and read the stream. */
    private final class Attempt extends ClientConnection {
        final InactivityWatchdog watchdog;
        private final FrameDecoder decoder =
                type.newDecoder(context.config.id, link.peer, context.config.maxFrameBytes);
        private @Nullable PeerHttpResponse refusal;
        private boolean streaming;

        /** The received messages that the node has not accepted yet. */
        private List<Message> pending = new ArrayList<>();

        private int position;
        private boolean retrying;
        private long retryNanos = FIRST_RETRY_NANOS;
        private @Nullable String afterDelivery;

        Attempt(HostPort address) {
            super(link.context, address);
            watchdog = new InactivityWatchdog(
                    context.loop,
                    context.config.silenceTimeout,
                    () -> onSilent("no heartbeat for " + context.config.silenceTimeout.toMillis() + " ms"));
        }

        private void onSilent(String trouble) {
            if (streaming && type == StreamType.MESSAGES) {
                // The peer has gone silent on this incoming stream, so the outgoing streams to it may be dead too.
                // Treat the messages recently sent to it as lost.
                link.drop();
            }
            end(trouble);
        }

        @Override
        void onOpen(Channel open) {
            ignore(open.write(signed(
                    get(RaftHttpProtocol.STREAM_PREFIX + type.path + "/" + RaftHttpProtocol.hex(context.config.id)),
                    link.peer)));
            ignore(open.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT));
        }

        @Override
        void onAnswer(HttpResponse head) {
            watchdog.progressed();
            String version = head.headers().get(RaftHttpProtocol.SERVER_VERSION);
            if (head.status().code() != OK) {
                refusal = new PeerHttpResponse(head);
            } else if (!RaftHttpProtocol.fitsAnswerer(version)) {
                link.refused(Refusal.VERSION, String.valueOf(version));
                end("its version is " + version + ", which has no such streams");
            } else {
                streaming = true;
                troubles.healthy();
                LOG.debug("stream {} from {} at {}: open", type.path, link.name(), address);
                link.accepted();
                link.activate();
            }
        }

        @Override
        void onBody(ByteBuf bytes) {
            watchdog.progressed();
            if (refusal != null) {
                refusal.add(bytes);
                return;
            }
            context.config.listener.received(link.peer, bytes.readableBytes());
            int before = pending.size();
            try {
                decoder.decode(bytes, pending);
                keepSound(before);
            } catch (CodecException e) {
                context.config.listener.receiveFailed(link.peer);
                afterDelivery = "its frames are damaged: " + e.getMessage();
                deliver();
            }
        }

        /**
         * Validates the received messages from position {@code first} on, and removes those that must be ignored.
         *
         * @throws CodecException if a message's sender or receiver does not match the stream; earlier messages are kept
         */
        private void keepSound(int first) throws CodecException {
            int kept = first;
            for (int i = first; i < pending.size(); i++) {
                Message message = pending.get(i);
                String fault = context.fault(message, link.peer);
                if (fault == null) {
                    pending.set(kept++, message);
                } else if (TransportContext.isPassedOn(message.type())) {
                    // The peer has forwarded this message on behalf of a third node. Drop it, because that node's
                    // identity cannot be verified. That node will retry if necessary.
                    LOG.debug(
                            "dropping a {} that {} passes on: {}",
                            message.type().etcdName(),
                            link.name(),
                            fault);
                } else {
                    pending.subList(kept, pending.size()).clear();
                    throw new CodecException("Message", 0, fault);
                }
            }
            pending.subList(kept, pending.size()).clear();
        }

        @Override
        void onReadComplete() {
            deliver();
        }

        private void deliver() {
            if (retrying) {
                return;
            }
            try {
                deliverPending();
            } catch (RuntimeException e) {
                LOG.error("the node failed on messages from {}", link.name(), e);
                end("the node failed on its messages: " + e);
            }
        }

        private void deliverPending() {
            int taken = pending.isEmpty() ? 0 : context.offer(pending.subList(position, pending.size()));
            if (taken > 0) {
                retryNanos = FIRST_RETRY_NANOS;
            }
            position += taken;
            if (position < pending.size()) {
                pause();
                return;
            }
            // Use a new list, because the node may keep the one that it was given.
            pending = new ArrayList<>();
            position = 0;
            if (afterDelivery != null) {
                end(afterDelivery);
            } else {
                setAutoRead(true);
            }
        }

        private void pause() {
            setAutoRead(false);
            retrying = true;
            ignore(context.later(this::retry, retryNanos));
            retryNanos = Math.min(2 * retryNanos, LONGEST_RETRY_NANOS);
        }

        private void retry() {
            retrying = false;
            if (!isOver() && !context.isClosed()) {
                watchdog.progressed();
                deliver();
            }
        }

        private void setAutoRead(boolean value) {
            Channel open = channel();
            if (open != null) {
                open.config().setAutoRead(value);
            }
        }

        @Override
        void onAnswerEnd() {
            if (refusal != null) {
                link.refused(refusal);
                end(refusal.toString());
            } else {
                afterDelivery = "it ended the stream";
                deliver();
            }
        }

        @Override
        void onEnd(String trouble) {
            lost(this, trouble);
        }
    }
}
