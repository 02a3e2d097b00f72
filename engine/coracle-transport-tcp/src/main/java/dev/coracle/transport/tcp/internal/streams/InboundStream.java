package dev.coracle.transport.tcp.internal.streams;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.node.transport.FlushBatcher;
import dev.coracle.raft.Message;
import dev.coracle.raft.MessageType;
import dev.coracle.transport.tcp.internal.frames.ServerFrameStream;
import dev.coracle.transport.tcp.internal.local.InboundMessageDispatcher;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistry;
import dev.coracle.transport.tcp.internal.local.PeerHandshakeValidator;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.port.AcceptedConnection;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import dev.coracle.transport.tcp.internal.support.SerialExecutor;
import dev.coracle.transport.tcp.internal.support.SingleThreadScheduler;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import dev.coracle.transport.tcp.internal.wire.Batch;
import dev.coracle.transport.tcp.internal.wire.CallFailures;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.HandshakeCodec;
import dev.coracle.transport.tcp.internal.wire.HandshakeReply;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.tcp.internal.wire.MultiGroupBatchCodec;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives one peer's stream of message batches, one frame at a time. While the node's queue is full, the rest of the
 * batch is retried on a timer and no further frame is requested, so flow control slows the sender down. No thread
 * blocks, and no accepted message is dropped.
 *
 * <p>Between hosts, pausing the stream would stop all groups, so messages that a group's node cannot accept immediately
 * are dropped instead.
 */
public final class InboundStream {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);

    private static final int KEEPALIVES_PER_TIMEOUT = 4;
    private static final int FIRST_RETRY_MILLIS = 1;
    private static final int MAX_RETRY_MILLIS = 16;

    private final TcpSettings config;
    private final LocalGroupRegistry groups;
    private final InboundMessageDispatcher inbox;
    private final SingleThreadScheduler scheduler;
    private final PeerHandshakeValidator admission;
    private final InboundStreams streams;
    private final ProtobufCodec<Batch> batchCodec;
    private final MultiGroupBatchCodec hostCodec;
    private final ServerFrameStream call;
    private final AcceptedConnection caller;
    private final SerialExecutor serial;

    /**
     * The peer's handshake, or null until the peer has been accepted. Set once, by a task on the {@code serial}
     * executor.
     */
    private volatile @Nullable Handshake handshake;

    // The following fields are accessed only by tasks of the "serial" executor, which run one at a time.
    private List<Message> pending = List.of();
    private int position;
    private int retryMillis = FIRST_RETRY_MILLIS;
    private boolean closed;
    private SerialExecutor.@Nullable Timer timer;

    public InboundStream(
            TcpSettings config,
            LocalGroupRegistry groups,
            SingleThreadScheduler scheduler,
            PeerHandshakeValidator admission,
            InboundStreams streams,
            ServerFrameStream call,
            AcceptedConnection caller) {
        this.config = config;
        this.groups = groups;
        this.inbox = groups.root.inbox;
        this.scheduler = scheduler;
        this.admission = admission;
        this.streams = streams;
        this.call = call;
        this.caller = caller;
        batchCodec = new Batch.Format(config.messageCodec(), config.maxFrameMessages);
        hostCodec = new MultiGroupBatchCodec(config.messageCodec(), config.maxFrameMessages);
        serial = config.newSerialExecutor(
                "a peer's stream", () -> end(StatusCode.INTERNAL.withText("the node failed to process the stream")));
    }

    /**
     * Starts to read the stream's first message, which is the peer's handshake. The stream is closed if the handshake
     * does not arrive in time.
     */
    public ServerFrameStream.Listener begin() {
        serial.execute(() -> {
            timer = serial.schedule(
                    () -> end(StatusCode.DEADLINE_EXCEEDED.withText(
                            "no handshake within " + config.handshakeTimeout.toMillis() + " ms")),
                    config.handshakeTimeout.toNanos(),
                    TimeUnit.NANOSECONDS,
                    scheduler);
            call.request();
        });
        return new Callbacks();
    }

    @Nullable
    InetAddress callerIp() {
        return call.callerIp();
    }

    /** Closes the stream. Thread-safe. */
    void close(CallStatus status) {
        serial.execute(() -> end(status));
    }

    /** Sends a refusal and closes the stream. Thread-safe. */
    void refuse(Verdict verdict) {
        serial.execute(() -> {
            if (!closed) {
                sendVerdict(verdict);
                end(CallStatus.OK);
            }
        });
    }

    private void onFrame(byte[] frame) {
        if (closed) {
            return;
        }
        try {
            if (handshake == null) {
                onHandshake(HandshakeCodec.INSTANCE.decode(frame));
            } else {
                decode(ByteBuffer.wrap(frame), handshake.node()).run();
            }
        } catch (CodecException e) {
            end(StatusCode.INVALID_ARGUMENT.withText(e.getMessage()));
        }
    }

    /**
     * Decodes a frame, and returns a task that delivers its messages. This method may be called on any thread, but the
     * task must run on the {@code serial} executor.
     */
    private Runnable decode(ByteBuffer frame, long sender) throws CodecException {
        if (config.host) {
            List<Batch> batches = hostCodec.decode(frame);
            return () -> onBatches(batches, sender);
        }
        Batch batch = batchCodec.decode(frame);
        return () -> onBatch(batch, sender);
    }

    private void onHandshake(Handshake received) {
        if (!inbox.isStarted()) {
            admission.reportOtherCluster(received);
            end(StatusCode.UNAVAILABLE.withText(CallFailures.STARTING));
            return;
        }
        Verdict verdict = admission.checkHandshake(received, call.caller(), caller);
        if (!verdict.isAccepted()) {
            sendVerdict(verdict);
            end(CallStatus.OK);
            return;
        }
        handshake = received;
        // Register the stream before accepting it, or it could displace the next stream of the same peer.
        streams.opened(received.node(), this);
        sendVerdict(verdict);
        stopTimer();
        scheduleKeepalive();
        call.request();
    }

    private void scheduleKeepalive() {
        long intervalNanos = Math.max(1, config.silenceTimeout.toNanos() / KEEPALIVES_PER_TIMEOUT);
        timer = serial.schedule(this::sendKeepalive, intervalNanos, TimeUnit.NANOSECONDS, scheduler);
    }

    private void sendKeepalive() {
        scheduleKeepalive();
        if (call.isReady()) {
            sendVerdict(Verdict.ACCEPTED);
        }
    }

    private void sendVerdict(Verdict verdict) {
        call.send(LazilySerializedPayload.of(HandshakeReply.CODEC, new HandshakeReply(verdict, config.incarnation)));
    }

    private void onBatch(Batch batch, long sender) {
        if (closed) {
            return;
        }
        if (batch.group() != config.group) {
            end(StatusCode.INVALID_ARGUMENT.withText("Batch.group: " + Long.toUnsignedString(batch.group())
                    + " differs from the handshake's group " + Long.toUnsignedString(config.group)));
            return;
        }
        List<Message> messages = withoutQuestionsOfOthers(batch.messages(), sender);
        CallStatus fault = faultOf(messages, sender);
        if (fault != null) {
            end(fault);
            return;
        }
        batch.notes().forEach(note -> inbox.offerNote(sender, note));
        pending = messages;
        position = 0;
        deliver();
    }

    private @Nullable CallStatus faultOf(List<Message> messages, long sender) {
        for (int i = 0; i < messages.size(); i++) {
            Message message = messages.get(i);
            CallStatus fault = groups.fault(message, sender);
            if (fault != null) {
                return fault;
            }
            if (message.type() == MessageType.INSTALL_SNAPSHOT) {
                return StatusCode.INVALID_ARGUMENT.withText(
                        "Message.type: " + message.type().etcdName() + " is only allowed in a snapshot transfer");
            }
        }
        return null;
    }

    private void onBatches(List<Batch> batches, long sender) {
        if (closed) {
            return;
        }
        for (Batch batch : batches) {
            CallStatus fault = faultOf(batch.messages(), sender);
            if (!batch.notes().isEmpty() && config.nodeOf(batch.noteSender()) != sender) {
                fault = StatusCode.INVALID_ARGUMENT.withText(
                        "Batch.note_sender: " + Long.toUnsignedString(batch.noteSender()) + " is not the sender "
                                + Long.toUnsignedString(sender));
            }
            if (fault != null) {
                end(fault);
                return;
            }
        }
        // Defer flushing until the messages of all Raft groups have been delivered, so that their responses are sent
        // together.
        FlushBatcher.runUnwatched(batches.size(), () -> batches.forEach(this::offerOrDrop));
        call.request();
    }

    private void offerOrDrop(Batch batch) {
        LocalGroupRegistration group = groups.running(batch.group());
        if (group == null) {
            return;
        }
        if (batch.noteReceiver() == group.member) {
            batch.notes().forEach(note -> group.inbox.offerNote(batch.noteSender(), note));
        }
        List<Message> messages = onlyFor(group.member, batch.messages());
        if (!messages.isEmpty()) {
            group.inbox.offer(messages);
        }
    }

    /**
     * Returns only the messages that are addressed to {@code member}. A host's member ID in a group changes when its
     * replica is replaced, so messages for an earlier or a future member ID can arrive too.
     */
    private static List<Message> onlyFor(long member, List<Message> messages) {
        for (int i = 0; i < messages.size(); i++) {
            if (messages.get(i).to() != member) {
                return messages.stream()
                        .filter(message -> message.to() == member)
                        .toList();
            }
        }
        return messages;
    }

    /**
     * Removes the {@code ReadIndex} requests that did not originate from {@code sender}, and returns the remaining
     * messages. Followers of older releases forward such requests for other nodes. Dropping them is safe, because the
     * originating node retries once it knows the leader.
     */
    private static List<Message> withoutQuestionsOfOthers(List<Message> messages, long sender) {
        for (int i = 0; i < messages.size(); i++) {
            if (isQuestionOfAnother(messages.get(i), sender)) {
                return messages.stream()
                        .filter(message -> !isQuestionOfAnother(message, sender))
                        .toList();
            }
        }
        return messages;
    }

    private static boolean isQuestionOfAnother(Message message, long sender) {
        return message.type() == MessageType.READ_INDEX && message.from() != sender;
    }

    private void deliver() {
        if (closed) {
            return;
        }
        int taken = inbox.offer(pending.subList(position, pending.size()));
        if (taken > 0) {
            retryMillis = FIRST_RETRY_MILLIS;
        }
        position += taken;
        if (position < pending.size()) {
            serial.schedule(this::deliver, retryMillis, TimeUnit.MILLISECONDS, scheduler);
            retryMillis = Math.min(2 * retryMillis, MAX_RETRY_MILLIS);
            return;
        }
        pending = List.of();
        call.request();
    }

    private void end(CallStatus status) {
        if (closed) {
            return;
        }
        if (status.code() == StatusCode.INVALID_ARGUMENT && handshake != null) {
            LOG.warn("closing the stream of {}: {}", TransportLogging.node(handshake.node()), status.text());
        }
        cleanUp();
        call.end(status);
    }

    private void cleanUp() {
        closed = true;
        pending = List.of();
        stopTimer();
        if (handshake != null) {
            streams.closed(handshake.node(), this);
        }
    }

    private void stopTimer() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    /**
     * The listener of the stream. It is called on Netty's event loops, and passes the work to the {@code serial}
     * executor, which runs one task at a time.
     */
    private final class Callbacks implements ServerFrameStream.Listener {
        @Override
        public boolean maybeRead(ByteBuffer frame) {
            Handshake admitted = handshake;
            if (admitted == null) {
                return false;
            }
            try {
                serial.execute(decode(frame, admitted.node()));
                return true;
            } catch (CodecException e) {
                // Returning false makes the frame go to onFrame, which decodes it again and reports the error.
                return false;
            }
        }

        @Override
        public void onMessage(byte[] frame) {
            serial.execute(() -> onFrame(frame));
        }

        @Override
        public void onHalfClose() {
            serial.execute(() -> {
                if (position < pending.size()) {
                    // The peer has finished sending. Deliver its remaining messages before closing.
                    serial.schedule(this::onHalfClose, retryMillis, TimeUnit.MILLISECONDS, scheduler);
                } else {
                    end(CallStatus.OK);
                }
            });
        }

        @Override
        public void onCancel() {
            serial.execute(() -> {
                if (!closed) {
                    cleanUp();
                }
            });
        }
    }
}
