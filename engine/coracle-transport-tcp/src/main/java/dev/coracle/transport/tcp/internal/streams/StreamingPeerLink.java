package dev.coracle.transport.tcp.internal.streams;

import dev.coracle.codec.CodecException;
import dev.coracle.node.transport.HostPort;
import dev.coracle.transport.tcp.internal.dial.Dialer;
import dev.coracle.transport.tcp.internal.frames.ClientFrameStream;
import dev.coracle.transport.tcp.internal.frames.FrameConnection;
import dev.coracle.transport.tcp.internal.local.LocalNodeIdentity;
import dev.coracle.transport.tcp.internal.local.PeerHandshakeValidator;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.spi.RefusalCode;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import dev.coracle.transport.tcp.internal.support.ProgressWatchdog;
import dev.coracle.transport.tcp.internal.support.SingleThreadScheduler;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import dev.coracle.transport.tcp.internal.wire.CallFailures;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.HandshakeCodec;
import dev.coracle.transport.tcp.internal.wire.HandshakeReply;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import io.netty.util.NetUtil;
import java.net.ConnectException;
import java.net.InetAddress;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends Raft messages to a Coracle node over one long-lived {@link FrameConnection}, which carries a handshake followed
 * by batches of messages. Whenever the connection is writable, the queued messages are sent as one frame.
 *
 * <p>DNS caches may keep the old IP address of a peer that has moved. If the peer is unreachable under its host name,
 * every second attempt therefore uses the source IP address of the peer's own connection to this node. That address
 * could belong to a proxy, so RPCs to the peer use it only after a handshake there has succeeded.
 */
public final class StreamingPeerLink extends PeerLink {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);

    /**
     * The delay before reconnecting after a connection was lost. If the peer's process is exiting, the delay gives it
     * time to close its port, so that the new connection is refused immediately.
     */
    private static final int REDIAL_MILLIS = 5;

    private final Dialer dialer;
    private final LocalNodeIdentity identity;

    private @Nullable Attempt current;
    private Verdict lastRefusal = Verdict.ACCEPTED;

    private final Supplier<@Nullable InetAddress> source;

    /** Whether the last connection attempt used the peer's host name, rather than a guessed IP address, and failed. */
    private boolean nameFailed;

    /**
     * Whether the peer has accepted a connection since the last failure to connect. If so, the next refused TCP
     * connection suggests that the peer's process has just ended.
     */
    private boolean wasAccepted;

    /**
     * Whether to reconnect without a backoff when the connection is next lost. The flag is cleared after one such
     * reconnect, and is set again when a connection has proven stable.
     */
    private boolean redialsAtOnce = true;

    /**
     * Creates a link that is not connected yet.
     *
     * @param source supplies the IP address from which the peer is connected to this node, or null if it is not
     *     connected
     */
    public StreamingPeerLink(
            TcpSettings config,
            SendQueue queue,
            SingleThreadScheduler scheduler,
            Dialer dialer,
            LocalNodeIdentity identity,
            long peer,
            Supplier<@Nullable InetAddress> source) {
        super(config, queue, scheduler, peer);
        this.dialer = dialer;
        this.identity = identity;
        this.source = source;
    }

    @Override
    protected void connect(String target) {
        HostPort named = HostPort.parse(target, "address");
        boolean isName = NetUtil.createByteArrayFromIpAddressString(named.host()) == null;
        InetAddress guess = nameFailed && isName ? source.get() : null;
        nameFailed = guess == null;
        begin(target, guess);
    }

    private void begin(String target, @Nullable InetAddress guess) {
        ClientFrameStream call =
                dialer.newStream(target, guess, FrameConnection.PREFACE, config.maxFrameBytes, Runnable::run);
        current = new Attempt(target, call, guess);
        call.request();
        call.send(LazilySerializedPayload.of(HandshakeCodec.INSTANCE, identity.handshakeWith(peer)));
        InetAddress own = identity.listenAddress.getAddress();
        if (!own.isAnyLocalAddress()) {
            // Tell the peer which IP address this node listens on. The peer cannot infer it from the connection,
            // because a machine with several IP addresses may connect from a different one.
            call.sendLocation(own);
        }
        call.start(current);
    }

    @Override
    protected void disconnect(String reason) {
        if (current != null) {
            Attempt attempt = current;
            current = null;
            attempt.end();
            attempt.call.cancel();
        }
    }

    @Override
    int retryDelayMillis() {
        if (wasAccepted && redialsAtOnce) {
            redialsAtOnce = false;
            return REDIAL_MILLIS;
        }
        return super.retryDelayMillis();
    }

    @Override
    protected boolean isConnected() {
        return current != null;
    }

    @Override
    protected void finish() {
        if (current != null) {
            // Half-close the call to signal that no more messages follow. The peer then closes the call.
            current.end();
            current.call.halfClose();
            current = null;
        }
    }

    @Override
    protected void pump() {
        Attempt attempt = current;
        if (attempt == null || !attempt.accepted) {
            return;
        }
        if (attempt.generation != dialer.generation()) {
            // Reconnect without a backoff. Outgoing messages stay queued until the new connection is ready.
            finish();
            begin(attempt.target, attempt.guess);
            return;
        }
        while (!queue.isEmpty() && attempt.call.isReady()) {
            attempt.call.send(queue.nextFrame());
        }
    }

    private void onReply(Attempt attempt, byte[] bytes) {
        if (attempt != current) {
            // This response belongs to a call that has been replaced. Discard it but keep reading, because that call
            // closes only after all its responses have been read.
            attempt.call.request();
            return;
        }
        attempt.watchdog.progressed();
        HandshakeReply reply;
        try {
            reply = HandshakeReply.CODEC.decode(bytes);
        } catch (CodecException e) {
            abandon(attempt, "the peer's reply is malformed: " + e.getMessage());
            return;
        }
        if (attempt.accepted) {
            onKeepalive(attempt, reply);
            return;
        }
        Verdict verdict = explained(reply.verdict());
        if (verdict.isAccepted()) {
            verdict = config.admission.admitReceiver(peer, reply.incarnation());
        }
        if (verdict.isAccepted()) {
            onAccepted(attempt, reply.incarnation());
        } else if (attempt.guess != null) {
            // This attempt used a guessed IP address instead of the peer's host name. The node that refused the
            // handshake may therefore not be the peer, so treat the refusal as a failure to connect.
            abandon(attempt, "the peer is not at " + attempt.guess.getHostAddress() + " either");
        } else {
            if (verdict.code() == RefusalCode.RECEIVER) {
                // A different node is listening at the peer's address. Also close the RPC connections to that address,
                // because that node would otherwise keep getting requests that are meant for the peer.
                dialer.forget(attempt.target);
            }
            onRefused(attempt, verdict);
        }
    }

    /**
     * Returns the handshake verdict, with a clearer message in one case. An older single-group member does not know
     * about multi-group hosts, and refuses such a host with a misleading message about a wrong group ID.
     */
    private Verdict explained(Verdict verdict) {
        return config.host && !verdict.isAccepted() && verdict.code() == RefusalCode.GROUP
                ? Verdict.refused(RefusalCode.GROUP, PeerHandshakeValidator.otherSort(false))
                : verdict;
    }

    private void onAccepted(Attempt attempt, long incarnation) {
        attempt.accepted = true;
        wasAccepted = true;
        nameFailed = false;
        if (attempt.guess != null) {
            dialer.redirect(attempt.target, attempt.guess);
        }
        lastRefusal = Verdict.ACCEPTED;
        markConnected();
        config.listener.connected(peer, incarnation);
        queue.caughtUp();
        attempt.call.request();
        pump();
    }

    private void onKeepalive(Attempt attempt, HandshakeReply reply) {
        if (reply.verdict().isAccepted()) {
            markHealthy();
            redialsAtOnce = true;
            attempt.call.request();
            // Call pump() even if there is nothing to send, because it also replaces the connection if the trusted
            // certificate authorities have changed.
            pump();
        } else {
            onRefused(attempt, reply.verdict());
        }
    }

    private void onRefused(Attempt attempt, Verdict verdict) {
        if (!verdict.equals(lastRefusal)) {
            lastRefusal = verdict;
            if (verdict.code() == RefusalCode.REMOVED) {
                LOG.info("{} at {}: {}", TransportLogging.node(peer), attempt.target, verdict.text());
            } else if (verdict.equals(PeerHandshakeValidator.NOT_A_MEMBER_YET)) {
                // This is normal while a cluster bootstraps. The waiting process logs what it needs.
                LOG.debug("{} at {}: {}", TransportLogging.node(peer), attempt.target, verdict.text());
            } else {
                LOG.warn("{} at {}: refused, {}", TransportLogging.node(peer), attempt.target, verdict);
            }
            config.listener.refused(peer, verdict.code(), verdict.text());
        }
        if (attempt == current) {
            disconnect("refused");
            scheduleRetry();
        }
    }

    private void abandon(Attempt attempt, String reason) {
        if (attempt == current) {
            disconnect(reason);
            lost(reason);
        }
    }

    private void onClose(Attempt attempt, CallStatus status) {
        dialer.checkLinkage(status);
        if (attempt == current) {
            current = null;
            attempt.end();
            // Report a refused connection, which suggests that the peer has crashed. A connect timeout is also a
            // ConnectException and gets reported too. That is harmless, because the node treats the report only as a
            // hint.
            if (wasAccepted && status.cause() instanceof ConnectException) {
                wasAccepted = false;
                queue.reportRefusedConnection();
            }
            lost(status.isOk() ? "the peer ended the stream" : CallFailures.text(status));
        }
    }

    /** One connection attempt and its call. The callbacks run on the event loops. */
    private final class Attempt implements ClientFrameStream.Listener {
        final String target;
        final ClientFrameStream call;
        final ProgressWatchdog watchdog;
        final long generation = dialer.generation();

        /**
         * The IP address that this attempt uses because the peer was unreachable under its host name, or null if the
         * attempt uses the host name.
         */
        final @Nullable InetAddress guess;

        boolean accepted;

        Attempt(String target, ClientFrameStream call, @Nullable InetAddress guess) {
            this.guess = guess;
            this.target = target;
            this.call = call;
            Runnable onSilence = () -> abandon(this, "no keepalive for " + config.silenceTimeout.toMillis() + " ms");
            this.watchdog = new ProgressWatchdog(scheduler, config.silenceTimeout, () -> serial.execute(onSilence));
        }

        void end() {
            watchdog.stop();
            if (guess != null && accepted) {
                dialer.redirect(target, null);
            }
        }

        @Override
        public void onMessage(byte[] bytes) {
            serial.execute(() -> onReply(this, bytes));
        }

        @Override
        public void onReady() {
            serial.execute(() -> {
                pump();
                if (accepted && queue.isEmpty()) {
                    queue.caughtUp();
                }
            });
        }

        @Override
        public void onClose(CallStatus status) {
            serial.execute(() -> StreamingPeerLink.this.onClose(this, status));
        }
    }
}
