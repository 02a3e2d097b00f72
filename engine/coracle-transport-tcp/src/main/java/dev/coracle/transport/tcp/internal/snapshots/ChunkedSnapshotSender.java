package dev.coracle.transport.tcp.internal.snapshots;

import dev.coracle.codec.CodecException;
import dev.coracle.node.SnapshotStore;
import dev.coracle.raft.Message;
import dev.coracle.transport.tcp.internal.dial.Dialer;
import dev.coracle.transport.tcp.internal.frames.ClientFrameStream;
import dev.coracle.transport.tcp.internal.frames.FrameConnection;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.local.LocalNodeIdentity;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import dev.coracle.transport.tcp.internal.support.Backoff;
import dev.coracle.transport.tcp.internal.support.ProgressWatchdog;
import dev.coracle.transport.tcp.internal.support.SerialExecutor;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import dev.coracle.transport.tcp.internal.wire.CallFailures;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.tcp.internal.wire.SnapshotChunk;
import dev.coracle.transport.tcp.internal.wire.SnapshotHead;
import dev.coracle.transport.tcp.internal.wire.SnapshotReply;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.ScheduledFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a snapshot in chunks to a Coracle node, over a {@link FrameConnection} of its own. Chunks are read from the
 * snapshot store as the connection becomes writable.
 *
 * <p>If the connection fails, the transfer resumes on a new connection, after the data that the receiver already has.
 * The sender first rereads that part of the snapshot to compare checksums. Meanwhile it sends empty chunks, so that the
 * receiver does not time out.
 */
public final class ChunkedSnapshotSender extends OutgoingSnapshot {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);

    /** The transfer fails after this many consecutive connections without progress. */
    private static final int MAX_ATTEMPTS_WITHOUT_PROGRESS = 5;

    /** How many chunks are sent before the thread is yielded to other transfers. */
    private static final int CHUNKS_PER_TURN = 16;

    private final Dialer dialer;
    private final LocalNodeIdentity identity;
    private final Backoff backoff;
    private volatile @Nullable Attempt current;

    /**
     * The snapshot's reader. It is kept across connections, so that a new connection can continue verifying the
     * receiver's partial data. One attempt uses it at a time.
     */
    private @Nullable SnapshotReader reader;

    /**
     * The offset at which the transfer last started or resumed: the number of bytes that the receiver said it already
     * had. It is -1 until the receiver has accepted a connection.
     */
    private long heldBytes = -1;

    private int attemptsWithoutProgress;
    private String lastFailure = "";
    private @Nullable ScheduledFuture<?> resumeTimer;

    public ChunkedSnapshotSender(
            TcpSettings config,
            SnapshotTransferResources resources,
            Dialer dialer,
            LocalNodeIdentity identity,
            LocalGroupRegistration group,
            Message.InstallSnapshot message,
            Supplier<@Nullable String> address) {
        super(config, resources, group, message, address);
        this.dialer = dialer;
        this.identity = identity;
        backoff = new Backoff(config::nextRandom);
    }

    @Override
    protected void send(SnapshotStore.Source from, String target) {
        if (reader == null) {
            reader = new SnapshotReader(from, config.chunkBytes);
        }
        ClientFrameStream call = dialer.newStream(
                target, null, FrameConnection.SNAPSHOT, config.maxFrameBytes, new SerialExecutor(resources.disk()));
        Attempt attempt = new Attempt(reader, target, call);
        call.request();
        call.request();
        call.send(LazilySerializedPayload.of(
                new SnapshotHead.Format(config.messageCodec()),
                new SnapshotHead(identity.handshakeWith(node()), message, from.size(), group.id)));
        current = attempt;
        call.start(attempt);
        if (cancelReason() != null) {
            call.cancel();
        }
    }

    @Override
    protected void disconnect(String reason) {
        Attempt attempt = current;
        if (attempt != null) {
            attempt.call.cancel();
        }
    }

    private synchronized void onAccepted(long held, String target) {
        cancelResumeTimer();
        if (held > heldBytes) {
            attemptsWithoutProgress = 0;
            backoff.reset();
        } else {
            attemptsWithoutProgress++;
        }
        heldBytes = held;
        if (held > 0) {
            LOG.info("snapshot {} to {} at {}: resuming after {} bytes", index(), peer(), target, held);
        }
    }

    /**
     * Records progress in verifying the data that the receiver already has, which precedes resuming a transfer. This
     * resets the count of failed attempts, because the next connection continues the verification instead of restarting
     * it.
     */
    private synchronized void onCheckAdvanced() {
        attemptsWithoutProgress = 0;
    }

    /** Handles the end of an attempt: schedules a retry or ends the transfer. */
    private void onClosed(@Nullable String failure, CallStatus status) {
        current = null;
        if (failure != null && isRetryable(status) && cancelReason() == null) {
            interrupted(failure);
        } else {
            synchronized (this) {
                cancelResumeTimer();
            }
            if (status.code() == StatusCode.INTERNAL) {
                // The receiver could not store the snapshot. Wait, so that the leader does not retry at once.
                endAfterPause(failure);
            } else {
                end(failure);
            }
        }
    }

    private void interrupted(String text) {
        long delayMillis;
        synchronized (this) {
            if (attemptsWithoutProgress < MAX_ATTEMPTS_WITHOUT_PROGRESS) {
                if (resumeTimer == null) {
                    long millis = config.snapshotResumeTimeout.toMillis();
                    resumeTimer = resources
                            .scheduler()
                            .schedule(
                                    () -> cancel(
                                            "the transfer could not resume within " + millis + " ms: " + lastFailure()),
                                    millis);
                }
                if (!text.equals(lastFailure)) {
                    LOG.warn("snapshot {} to {}: interrupted, {}", index(), peer(), text);
                }
                lastFailure = text;
                delayMillis = backoff.nextDelayMillis();
            } else {
                delayMillis = -1;
            }
        }
        if (delayMillis < 0) {
            end("abandoned after " + MAX_ATTEMPTS_WITHOUT_PROGRESS + " connections without progress: " + text);
        } else {
            pause();
            resources.scheduler().later(this::start, delayMillis);
        }
    }

    private synchronized String lastFailure() {
        return lastFailure;
    }

    private void cancelResumeTimer() {
        if (resumeTimer != null) {
            resumeTimer.cancel(false);
            resumeTimer = null;
        }
    }

    /** Returns whether a transfer that ended with the given status might succeed on a new connection. */
    private static boolean isRetryable(CallStatus status) {
        return switch (status.code()) {
            case UNAVAILABLE, CANCELLED, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED -> true;
            default -> false;
        };
    }

    /**
     * One attempt to send the snapshot, on one connection. Its callbacks run one at a time, but a lock is still
     * needed because scheduled tasks also continue the sending.
     */
    private final class Attempt implements ClientFrameStream.Listener {
        private final SnapshotReader source;
        private final String target;

        private final ClientFrameStream call;
        private volatile ProgressWatchdog watchdog;

        /**
         * The receiver's report of how much of the snapshot it already has. Null unless that data still has to be
         * compared with the local snapshot by checksum.
         */
        private @Nullable SnapshotReply unchecked;

        private boolean checkAdvanced;

        private @Nullable Verdict verdict;
        private boolean stored;
        private boolean complete;
        private boolean closed;

        /**
         * The reason why the watchdog canceled this attempt for lack of progress, or null if it has not. The transfer
         * may still be retried.
         */
        private volatile @Nullable String stallReason;

        /** Whether sending is paused until the bandwidth limiter allows the next chunk. */
        private boolean awaitingPermit;

        private boolean hasPermit;

        Attempt(SnapshotReader source, String target, ClientFrameStream call) {
            this.source = source;
            this.target = target;
            this.call = call;
            this.watchdog = newWatchdog(config.snapshotStallTimeout);
        }

        private ProgressWatchdog newWatchdog(Duration limit) {
            return new ProgressWatchdog(resources.scheduler(), limit, () -> {
                stallReason = "no progress for " + limit.toMillis() + " ms";
                call.cancel();
            });
        }

        @Override
        public void onMessage(byte[] bytes) {
            watchdog.progressed();
            try {
                SnapshotReply reply = SnapshotReply.CODEC.decode(bytes);
                if (verdict != null) {
                    stored = reply.handshake().verdict().isAccepted();
                    return;
                }
                verdict = reply.handshake().verdict();
                if (verdict.isAccepted()) {
                    verdict = config.admission.admitReceiver(
                            node(), reply.handshake().incarnation());
                }
                if (verdict.isAccepted()) {
                    onAccepted(reply.heldBytes(), target);
                    beginCheck(reply);
                    pump();
                } else {
                    cancel("refused, " + verdict);
                }
            } catch (CodecException e) {
                cancel("the peer's reply is malformed: " + e.getMessage());
            } catch (IOException | RuntimeException e) {
                failed(e);
            }
        }

        private synchronized void beginCheck(SnapshotReply held) {
            boolean fits = held.heldBytes() <= source.size();
            if (!fits || source.position() > held.heldBytes()) {
                source.rewind();
            }
            unchecked = fits ? held : null;
        }

        /**
         * Performs one step of verifying the snapshot data that the receiver already has. Each call reads one more
         * chunk of that data from the local snapshot, to compute its checksum. If the final checksum differs from the
         * receiver's, the transfer restarts from the beginning.
         */
        private void checkNext(SnapshotReply held) throws IOException {
            if (source.position() < held.heldBytes()) {
                call.send(LazilySerializedPayload.of(
                        SnapshotChunk.CODEC, SnapshotChunk.of(held.heldBytes(), new byte[0])));
                if (source.read(held.heldBytes()).hasRemaining()) {
                    checkAdvanced = true;
                    return;
                }
            }
            unchecked = null;
            if (source.position() != held.heldBytes() || source.checksum() != held.checksum()) {
                source.rewind();
            }
        }

        @Override
        public void onReady() {
            try {
                pump();
            } catch (IOException | RuntimeException e) {
                failed(e);
            }
        }

        private void failed(Exception failure) {
            // If the transfer has stalled, this exception was caused by sending on the canceled call, so do not report
            // it as a read error.
            if (stallReason == null) {
                cancel("the snapshot could not be read: " + failure);
            }
        }

        private synchronized void pump() throws IOException {
            for (int sent = 0; maySend() && (unchecked != null || maybeAcquirePermit()); sent++) {
                if (sent == CHUNKS_PER_TURN) {
                    resources.disk().execute(this::onReady);
                    return;
                }
                if (unchecked == null) {
                    hasPermit = false;
                    sendNext();
                } else {
                    checkNext(unchecked);
                }
                watchdog.progressed();
            }
        }

        private boolean maySend() {
            return verdict != null
                    && verdict.isAccepted()
                    && !complete
                    && !closed
                    && stallReason == null
                    && cancelReason() == null
                    && call.isReady();
        }

        /**
         * Asks the bandwidth limiter for permission to send the next chunk, and returns whether it was granted. If not,
         * {@link #onPermit} resumes sending later.
         */
        private boolean maybeAcquirePermit() {
            long next = Math.min(config.chunkBytes, source.size() - source.position());
            if (!awaitingPermit && !hasPermit) {
                hasPermit = resources
                        .throttle()
                        .acquire(next, () -> resources.disk().execute(this::onPermit));
                awaitingPermit = !hasPermit;
            }
            return hasPermit;
        }

        private void onPermit() {
            synchronized (this) {
                awaitingPermit = false;
                hasPermit = true;
            }
            watchdog.progressed();
            onReady();
        }

        private void sendNext() throws IOException {
            long before = source.position();
            ByteBuffer piece = source.read(source.size());
            if (piece.hasRemaining()) {
                call.send(LazilySerializedPayload.of(SnapshotChunk.CODEC, SnapshotChunk.of(before, piece)));
            } else if (!source.endsAsDeclared()) {
                cancel("the snapshot declares " + source.size() + " bytes of data, but has a different size");
            } else {
                complete = true;
                call.send(LazilySerializedPayload.of(
                        SnapshotChunk.CODEC, SnapshotChunk.end(source.position(), source.checksum())));
                call.halfClose();
                // All data has been sent. Restart the watchdog with a longer timeout, because the receiver now syncs
                // the snapshot to disk.
                watchdog.stop();
                watchdog = newWatchdog(SlowDiskTimeouts.allowFor(source.size(), config.snapshotStallTimeout));
            }
        }

        @Override
        public void onClose(CallStatus status) {
            boolean checking;
            synchronized (this) {
                closed = true;
                checking = unchecked != null && checkAdvanced;
            }
            if (checking) {
                onCheckAdvanced();
            }
            watchdog.stop();
            onClosed(failure(status), status);
        }

        private @Nullable String failure(CallStatus status) {
            if (status.isOk() && stored) {
                return null;
            }
            String reason = cancelReason();
            if (reason != null) {
                return reason;
            }
            String ending = status.isOk() ? "the stream ended without a reply" : CallFailures.text(status);
            return target + ": " + (stallReason == null ? ending : stallReason);
        }
    }
}
