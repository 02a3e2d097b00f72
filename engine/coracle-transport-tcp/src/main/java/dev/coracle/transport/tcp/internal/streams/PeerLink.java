package dev.coracle.transport.tcp.internal.streams;

import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.node.transport.HostPort;
import dev.coracle.raft.Message;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.support.Backoff;
import dev.coracle.transport.tcp.internal.support.SerialExecutor;
import dev.coracle.transport.tcp.internal.support.SingleThreadScheduler;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import dev.coracle.transport.tcp.internal.wire.Batch;
import dev.coracle.transport.tcp.internal.wire.CallFailures;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends messages to one peer through a bounded queue, and reconnects whenever the connection is lost. While there is no
 * connection, messages are dropped, because Raft resends whatever is still needed.
 *
 * <p>The node's event loop adds messages to the {@link SendQueue} and calls {@link #flush}. All other work runs in
 * {@link #serial}, one task at a time, on whichever thread submits the task.
 */
public abstract class PeerLink {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);

    /**
     * The number of failed connection attempts after which an outage is logged as a warning, even if the peer shut down
     * in an orderly way or has not started yet. These attempts take about a minute.
     */
    private static final int ATTEMPTS_BEFORE_WARNING = 30;

    private static final int LOOPBACK_ATTEMPTS_BEFORE_WARNING = 240;

    /** The longest backoff on loopback, where a member that has lost its data waits only briefly to be contacted. */
    private static final int LOOPBACK_BACKOFF_MILLIS = 250;

    private static final int MAX_REASONS = 10;

    /**
     * The reason why the peer is unreachable, which determines the log level of connection failures. No warning is
     * needed at first if the peer has not started yet or has shut down normally.
     */
    private enum Outage {
        NEVER_CONNECTED,
        SHUT_DOWN,
        UNEXPECTED
    }

    protected final TcpSettings config;

    final SingleThreadScheduler scheduler;
    protected final ProtobufCodec<Message> messageCodec;
    final long peer;
    protected final SerialExecutor serial;
    final SendQueue queue;
    final Backoff backoff;

    private final int maxMessageBytes;

    // Accessed only by tasks on the "serial" executor, which run one at a time.
    protected @Nullable String address;

    private boolean isLoopback;

    boolean closed;
    private SerialExecutor.@Nullable Timer nextAttempt;

    /** Whether the peer was last logged as connected. */
    private boolean loggedConnected;

    private Outage outage = Outage.NEVER_CONNECTED;
    private int failedAttempts;

    /** The failure reasons already logged during this outage, so that retries do not repeat them. */
    private final Set<String> loggedReasons = new HashSet<>();

    // Leaking "this" is safe: restart() is called only after a task fails, and no task has started yet.
    @SuppressWarnings("this-escape")
    protected PeerLink(TcpSettings config, SendQueue queue, SingleThreadScheduler scheduler, long peer) {
        this.config = config;
        this.queue = queue;
        this.scheduler = scheduler;
        this.peer = peer;
        messageCodec = config.messageCodec();
        serial = config.newSerialExecutor("the link to " + TransportLogging.node(peer), this::restart);
        backoff = new Backoff(config::nextRandom);
        maxMessageBytes = config.maxFrameBytes - Batch.OVERHEAD_BYTES;
    }

    /** Starts connecting to the peer at the given address. */
    protected abstract void connect(String target);

    /** Cancels the connection, if there is one. */
    protected abstract void disconnect(String reason);

    /** Returns whether a connection exists or is being established. If not, messages are dropped. */
    protected abstract boolean isConnected();

    /** Sends queued messages for as long as the connection accepts them. */
    protected abstract void pump();

    /** Closes the outgoing stream gracefully, so that the messages that were already sent are still delivered. */
    protected abstract void finish();

    /**
     * Queues a message for the next flush, and returns true if it is the first message since the last flush. Called
     * only by the node's event loop.
     */
    public final boolean send(LocalGroupRegistration group, Message message) {
        int size = messageCodec.sizeOf(message);
        if (size > maxMessageBytes) {
            LOG.error(
                    "{}: a {} of {} bytes is more than the limit of {} and cannot be sent",
                    group.nameOf(message.to()),
                    message.type().etcdName(),
                    size,
                    maxMessageBytes);
            queue.reject(group, message.to());
            return false;
        }
        return queue.add(group, new SendQueue.Queued(message.to(), message, null, size));
    }

    /**
     * Queues a note, which is a small message that is not part of Raft, in the same way as {@link #send}. The note is
     * dropped silently if the queue is full.
     */
    public final boolean sendNote(LocalGroupRegistration group, long to, byte[] note) {
        return queue.add(group, new SendQueue.Queued(to, null, note, note.length));
    }

    /** Sends the messages that were queued since the last flush. Called only by the node's event loop. */
    public final void flush() {
        Runnable handOver = queue.handOver();
        serial.execute(() -> {
            handOver.run();
            sendQueued();
        });
    }

    /** Discards the send queue's state for a group that has been closed; see {@link SendQueue#forget}. */
    public final void forget(LocalGroupRegistration group) {
        queue.forget(group);
    }

    public final void setAddress(String newAddress) {
        serial.execute(() -> {
            if (!closed && !newAddress.equals(address)) {
                disconnect("its address changed");
                address = newAddress;
                isLoopback = isLoopback(HostPort.parse(newAddress, "address").host());
                loggedConnected = false;
                backoff.reset();
                retryNow();
            }
        });
    }

    /** Checks a host without a DNS lookup, because the link's tasks must not block. */
    private static boolean isLoopback(String host) {
        InetAddress ip = NetUtil.createInetAddressFromIpAddressString(host);
        return ip == null ? host.equalsIgnoreCase("localhost") : ip.isLoopbackAddress();
    }

    /**
     * Closes the link permanently. Queued messages are sent if the connection accepts them immediately, and are dropped
     * otherwise. If the peer is connected, the stream to it is ended normally.
     */
    public final void close() {
        serial.execute(() -> {
            if (!closed) {
                pump();
                finish();
                closed = true;
                cancelRetry();
                queue.clear();
            }
        });
    }

    private void restart() {
        disconnect("the link failed");
        lost("the link failed, see the log");
    }

    private void sendQueued() {
        if (closed || !isConnected()) {
            queue.clear();
            return;
        }
        pump();
        if (queue.isEmpty()) {
            queue.caughtUp();
        }
    }

    /** Reports a lost connection or a failed attempt, drops the queue and schedules a retry. */
    protected final void lost(String cause) {
        if (closed) {
            return;
        }
        // A crashing peer also closes its connections, so suggest other causes only from the second failed attempt on.
        String reason = failedAttempts == 0 && cause.equals(CallFailures.CLOSED_WITHOUT_REASON)
                ? "the connection was closed"
                : cause;
        if (loggedConnected) {
            outage = reason.equals(CallFailures.CLOSING) ? Outage.SHUT_DOWN : Outage.UNEXPECTED;
            LOG.info("{} at {}: disconnected: {}", TransportLogging.node(peer), address, reason);
            config.listener.disconnected(peer);
        } else {
            unreachable(reason);
        }
        scheduleRetry();
    }

    /** Discards the queued messages, reports the peer as unreachable, and schedules the next connection attempt. */
    final void scheduleRetry() {
        loggedConnected = false;
        queue.clear();
        queue.reportUnreachable();
        cancelRetry();
        nextAttempt = serial.schedule(this::retryNow, retryDelayMillis(), TimeUnit.MILLISECONDS, scheduler);
    }

    /**
     * Returns the delay before the next connection attempt. Each call advances the backoff, so call this method only
     * once per attempt.
     */
    int retryDelayMillis() {
        return isLoopback ? backoff.nextDelayMillis(LOOPBACK_BACKOFF_MILLIS) : backoff.nextDelayMillis();
    }

    private int attemptsBeforeWarning() {
        return isLoopback ? LOOPBACK_ATTEMPTS_BEFORE_WARNING : ATTEMPTS_BEFORE_WARNING;
    }

    private void unreachable(String reason) {
        failedAttempts++;
        if (failedAttempts == 1) {
            config.listener.disconnected(peer);
        }
        boolean isNewReason = !reason.equals(CallFailures.STARTING)
                && loggedReasons.size() < MAX_REASONS
                && loggedReasons.add(reason);
        if (outage == Outage.UNEXPECTED ? isNewReason : failedAttempts == attemptsBeforeWarning()) {
            LOG.warn("{} at {}: cannot be reached: {}", TransportLogging.node(peer), address, reason);
        } else if (outage == Outage.NEVER_CONNECTED && isNewReason && !reason.contains("Connection refused")) {
            // A closed port is normal while the cluster starts. Other reasons may point to a wrong setting.
            LOG.info("{} at {}: cannot be reached yet: {}", TransportLogging.node(peer), address, reason);
        } else {
            LOG.debug("{} at {}: cannot be reached: {}", TransportLogging.node(peer), address, reason);
        }
    }

    /** Records that the peer has accepted the connection. A routine first connection is logged at DEBUG. */
    protected final void markConnected() {
        if (!loggedConnected) {
            loggedConnected = true;
            if (outage == Outage.NEVER_CONNECTED && failedAttempts < attemptsBeforeWarning()) {
                LOG.debug("{} at {}: connected", TransportLogging.node(peer), address);
            } else {
                LOG.info("{} at {}: connected", TransportLogging.node(peer), address);
            }
            failedAttempts = 0;
        }
    }

    /**
     * Records that the connection has proven stable. This resets the reconnect backoff. It also forgets which failure
     * reasons have been logged, so that they are logged again if they recur.
     */
    protected final void markHealthy() {
        backoff.reset();
        loggedReasons.clear();
    }

    private void retryNow() {
        cancelRetry();
        if (!closed && address != null) {
            connect(address);
        }
    }

    private void cancelRetry() {
        if (nextAttempt != null) {
            nextAttempt.cancel();
            nextAttempt = null;
        }
    }
}
