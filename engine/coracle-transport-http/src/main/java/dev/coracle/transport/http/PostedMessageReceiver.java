package dev.coracle.transport.http;

import static dev.coracle.transport.http.NettyFutureUtils.ignore;

import dev.coracle.raft.Message;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Validates the Raft messages that a peer has sent by HTTP POST, and delivers them to the node. */
final class PostedMessageReceiver {
    private static final Logger LOG = LoggerFactory.getLogger(HttpTransport.class);

    static final String NOT_PROCESSED = "error processing raft message";

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final TransportContext context;
    private final PeerRegistry peers;
    private final ServerConnection connection;
    private final @Nullable String claimed;
    private final @Nullable String urls;

    PostedMessageReceiver(
            TransportContext context, PeerRegistry peers, HttpHeaders headers, ServerConnection connection) {
        this.context = context;
        this.peers = peers;
        this.connection = connection;
        claimed = headers.get(RaftHttpProtocol.SERVER_FROM);
        urls = headers.get(RaftHttpProtocol.PEER_URLS);
    }

    /** Returns the reason why a message from this sender is invalid, or {@code null} if it is valid. */
    @Nullable
    String fault(Message message) {
        long from = message.from();
        Long sender = claimed == null ? Long.valueOf(from) : RaftHttpProtocol.parseHex(claimed);
        if (sender == null) {
            return RaftHttpProtocol.SERVER_FROM + ": not a hexadecimal number";
        }
        String fault = context.fault(message, sender);
        if (fault == null && peers.isRemoved(from)) {
            fault = RaftHttpProtocol.REMOVED_MEMBER;
        }
        if (fault == null) {
            fault = context.config.admission.refusal(from, connection.connection());
        }
        if (fault == null) {
            connection.place.admitMember();
            peers.addStranger(from, urls);
        } else {
            context.config.listener.receiveFailed(from);
        }
        return fault;
    }

    /**
     * Delivers a message to the local node, and then responds to the HTTP request. If the node's queue is full,
     * delivery is retried until {@code silenceTimeout}, when the sender would give up.
     *
     * @param onTaken called when the node has accepted the message, before the response is sent
     */
    void handIn(Message message, Consumer<Message> onTaken) {
        handIn(message, onTaken, context.config.silenceTimeout.toNanos() / RETRY_NANOS);
    }

    private void handIn(Message message, Consumer<Message> onTaken, long retriesLeft) {
        try {
            if (!connection.isOpen()) {
                if (message instanceof Message.InstallSnapshot) {
                    // The sender has disconnected, but deliver the snapshot message anyway. The snapshot's data is
                    // already on disk, and only the node can install or delete it.
                    context.offer(message);
                }
                return;
            }
            if (context.offer(message)) {
                onTaken.accept(message);
                connection.answer(context.replies.done());
            } else if (retriesLeft > 0 && !context.isClosed()) {
                ignore(context.later(() -> handIn(message, onTaken, retriesLeft - 1), RETRY_NANOS));
            } else {
                connection.refuse(HttpResponseStatus.SERVICE_UNAVAILABLE, "the node's queue is full");
            }
        } catch (RuntimeException e) {
            LOG.error("the node failed on a message from {}", TransportContext.name(message.from()), e);
            connection.fail(NOT_PROCESSED);
        }
    }
}
