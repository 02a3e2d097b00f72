package dev.coracle.transport.grpc.internal.streams;

import dev.coracle.codec.Codec;
import dev.coracle.node.transport.Backlog;
import dev.coracle.raft.Message;
import dev.coracle.transport.grpc.internal.local.GrpcSettings;
import dev.coracle.transport.grpc.internal.local.Inbox;
import dev.coracle.transport.grpc.internal.support.Backoff;
import dev.coracle.transport.grpc.internal.support.Logs;
import dev.coracle.transport.grpc.internal.support.Scheduler;
import dev.coracle.transport.grpc.internal.wire.Batch;
import dev.coracle.transport.grpc.internal.wire.Statuses;
import io.grpc.SynchronizationContext;
import java.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The way to one peer: a bounded queue, and a connection that is dialled again whenever it is lost. While there is
 * none, messages are dropped rather than kept: Raft repeats what still matters.
 *
 * <p>The loop gathers messages and hands them over at a flush; everything else happens in {@link #serial}, on whichever
 * thread comes along.
 */
public abstract class PeerLink {
    private static final Logger LOG = LoggerFactory.getLogger(Logs.LOGGER_NAME);

    /** After so many attempts in vain, about a minute, every absence is worth a warning. */
    private static final int LONG_ABSENCE = 30;

    private static final int MOST_REASONS = 10;

    /** What it means that a peer cannot be reached: while members start and stop in good order, it is no trouble. */
    private enum Absence {
        NOT_SEEN_YET,
        SAID_GOODBYE,
        MISSED
    }

    /** What waits: a message, with the size of its bytes, or a note. */
    protected record Queued(@Nullable Message message, byte @Nullable [] note, int sizeBytes) {}

    protected final GrpcSettings config;
    private final Inbox inbox;
    final Scheduler scheduler;
    protected final Codec<Message> messageCodec;
    final long peer;
    protected final SynchronizationContext serial;
    protected final ArrayDeque<Queued> queue = new ArrayDeque<>();
    final Backoff pacing;

    private final int maxMessageBytes;
    private final Backlog backlog;

    // The loop's.
    private List<Queued> outbox = new ArrayList<>();

    // In serial.
    protected @Nullable String address;

    boolean closed;
    private SynchronizationContext.@Nullable ScheduledHandle nextAttempt;

    /** Whether the log says that the peer is connected. */
    private boolean toldConnected;

    private Absence absence = Absence.NOT_SEEN_YET;
    private int failedAttempts;

    /** Reasons of this absence that were logged, so that none is logged at each attempt. */
    private final Set<String> reasons = new HashSet<>();

    protected PeerLink(GrpcSettings config, Inbox inbox, Scheduler scheduler, long peer) {
        this.config = config;
        this.inbox = inbox;
        this.scheduler = scheduler;
        this.peer = peer;
        messageCodec = config.messageCodec();
        backlog = new Backlog(config.maxQueueMessages, config.maxQueueBytes);
        serial = SerialContexts.create(config.id, "the link to " + Logs.node(peer), this::startAfresh);
        pacing = new Backoff(config::nextRandom);
        maxMessageBytes = config.maxFrameBytes - Batch.OVERHEAD_BYTES;
    }

    /** Dials the address. */
    protected abstract void connect(String target);

    /** Gives up the connection, if there is one. */
    protected abstract void disconnect(String reason);

    /** Tells whether there is a connection, or one on its way: if not, messages are dropped. */
    protected abstract boolean isConnected();

    /** Where the peer takes snapshots in frames; null if it does not, or if that is not known. Any thread may call. */
    public abstract @Nullable SocketAddress snapshotAddress();

    /** Sends what can be sent. */
    protected abstract void pump();

    /** Tells the peer that nothing more comes, after all that was sent. */
    protected abstract void finish();

    /** Gathers a message for the next flush, and returns whether it is the first. Called by the loop only. */
    public final boolean send(Message message) {
        int size = messageCodec.sizeOf(message);
        if (size > maxMessageBytes) {
            LOG.error(
                    "{}: a {} of {} bytes is more than the limit of {} and cannot be sent",
                    Logs.node(peer),
                    message.type().etcdName(),
                    size,
                    maxMessageBytes);
            drop();
            return false;
        }
        if (!backlog.reserve(size)) {
            drop();
            return false;
        }
        outbox.add(new Queued(message, null, size));
        return outbox.size() == 1;
    }

    /** Gathers a note for the next flush as a message; drops it, without a word, if there is no room. */
    public final boolean send(byte[] note) {
        if (!backlog.reserve(note.length)) {
            return false;
        }
        outbox.add(new Queued(null, note, note.length));
        return outbox.size() == 1;
    }

    /** Hands over what was gathered. Called by the loop only. */
    public final void flush() {
        List<Queued> batch = outbox;
        outbox = new ArrayList<>();
        serial.execute(() -> enqueue(batch));
    }

    public final void setAddress(String newAddress) {
        serial.execute(() -> {
            if (!closed && !newAddress.equals(address)) {
                disconnect("its address changed");
                address = newAddress;
                toldConnected = false;
                pacing.reset();
                retryNow();
            }
        });
    }

    /** Ends it for good. What waits is dropped; a peer that is connected hears an orderly end. */
    public final void close() {
        serial.execute(() -> {
            if (!closed) {
                pump();
                finish();
                closed = true;
                cancelRetry();
                dropQueue();
            }
        });
    }

    private void startAfresh() {
        disconnect("it failed");
        lost("the link failed, see the log");
    }

    protected final void release(Queued queued) {
        backlog.release(queued.sizeBytes());
    }

    private void enqueue(List<Queued> batch) {
        queue.addAll(batch);
        if (closed || !isConnected()) {
            dropQueue();
            return;
        }
        pump();
        if (queue.isEmpty()) {
            caughtUp();
        }
    }

    /** Dropping, if there was any, is over. */
    protected final void caughtUp() {
        backlog.caughtUp();
    }

    final void drop() {
        if (backlog.drop()) {
            inbox.unreachable(peer);
        }
    }

    final void dropQueue() {
        if (queue.isEmpty()) {
            return;
        }
        for (Queued queued = queue.poll(); queued != null; queued = queue.poll()) {
            release(queued);
        }
        drop();
    }

    /** The connection is lost, or did not come about: what waits is dropped, and another attempt follows. */
    protected final void lost(String trouble) {
        if (closed) {
            return;
        }
        if (toldConnected) {
            absence = trouble.equals(Statuses.CLOSING) ? Absence.SAID_GOODBYE : Absence.MISSED;
            LOG.info("{} at {}: disconnected: {}", Logs.node(peer), address, trouble);
            config.listener.disconnected(peer);
        } else {
            unreachable(trouble);
        }
        tryAgain();
    }

    /** Drops what waits; another attempt follows. */
    final void tryAgain() {
        toldConnected = false;
        dropQueue();
        drop();
        cancelRetry();
        nextAttempt = serial.schedule(this::retryNow, pacing.nextDelayMillis(), TimeUnit.MILLISECONDS, scheduler);
    }

    private void unreachable(String trouble) {
        failedAttempts++;
        if (failedAttempts == 1) {
            config.listener.disconnected(peer);
        }
        boolean isNews = !trouble.equals(Statuses.STARTING) && reasons.size() < MOST_REASONS && reasons.add(trouble);
        if (absence == Absence.MISSED ? isNews : failedAttempts == LONG_ABSENCE) {
            LOG.warn("{} at {}: cannot be reached: {}", Logs.node(peer), address, trouble);
        } else if (absence == Absence.NOT_SEEN_YET && isNews) {
            LOG.info("{} at {}: cannot be reached yet: {}", Logs.node(peer), address, trouble);
        } else {
            LOG.debug("{} at {}: cannot be reached: {}", Logs.node(peer), address, trouble);
        }
    }

    /** The peer answers. */
    protected final void arrived() {
        if (!toldConnected) {
            toldConnected = true;
            failedAttempts = 0;
            LOG.info("{} at {}: connected", Logs.node(peer), address);
        }
    }

    /** It has worked for a while: the next trouble is news. */
    protected final void healthy() {
        pacing.reset();
        reasons.clear();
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
