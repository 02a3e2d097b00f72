package dev.coracle.internal.management.backup;

import static dev.coracle.internal.foundation.bytes.WireFormat.REST;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.requests.rpc.RpcResponder;
import dev.coracle.internal.requests.rpc.RpcTable;
import dev.coracle.node.Clock;
import dev.coracle.node.SnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves backups to clients: first a {@link BackupHeader}, then the snapshot data, one chunk per request. A download
 * session expires after a minute without a request. Backups use their own worker thread, because reading a large
 * snapshot takes seconds.
 */
public final class BackupSender implements AutoCloseable {
    /** Starts a backup, or returns its schema or next chunk. */
    public static final Rpc<Request, byte[]> RPC = Rpc.of(
            17, Role.ADMINISTRATOR, Purpose.OPERATION, fieldsOf(Request.class).exact("request"), REST);

    /** A request with {@link #BEGIN}, {@link #SCHEMA} or the number of a download session. */
    public record Request(long session, long leftNanos) {}

    /** The session number in a client's first request, which starts a backup. */
    public static final long BEGIN = 0;

    /** The session number that asks for the schema of the data. */
    public static final long SCHEMA = 2;

    /** The size of every chunk except the last. All versions use this size. */
    public static final int PIECE_BYTES = 1 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);
    private static final long IDLE_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * The maximum number of concurrent downloads. More than one is allowed, so that an abandoned download does not
     * block the next.
     */
    private static final int MAX_SESSIONS = 4;

    private record Session(SnapshotStore.Source source, InputStream data, long lastUsedNanos) {}

    private final BackupSource backups;
    private final Clock clock;
    private final World.Worker worker;

    /** The open downloads, by session number. The thread that removes a session must close it or put it back. */
    private final ConcurrentSkipListMap<Long, Session> sessions = new ConcurrentSkipListMap<>();

    private volatile boolean closed;

    /**
     * The last session number. It is derived from the clock, so that numbers are not reused after a restart. Guarded by
     * {@code this}.
     */
    private long lastNumber = Long.MIN_VALUE;

    /**
     * Creates the backup sender of one member.
     *
     * @param worker the worker thread, which is shared with {@code backups}
     */
    public BackupSender(BackupSource backups, Clock clock, World.Worker worker) {
        this.backups = backups;
        this.clock = clock;
        this.worker = worker;
    }

    public void handle(Request request, RpcResponder<byte[]> responder) {
        long number = request.session;
        if (number == SCHEMA) {
            responder.answer(backups.schema().encode());
            return;
        }
        if (number != BEGIN) {
            worker.execute(() -> sendNextPiece(number, responder));
            return;
        }
        backups.open(
                clock.nanoTime() + RpcTable.allowedNanos(request.leftNanos),
                responder.orRefusal(opened -> begin(opened, responder)),
                e -> responder.refuse(String.valueOf(e.getMessage())));
    }

    private synchronized void begin(BackupSource.Opened opened, RpcResponder<byte[]> responder) {
        if (sessions.size() >= MAX_SESSIONS) {
            release(opened.source());
            responder.refuse(MemberIds.nameOf(opened.head().id()) + " is sending " + MAX_SESSIONS
                    + " backups already: ask another member, or retry later");
            return;
        }
        // Choose a new ID for this backup transfer. Make it odd, so that it never equals BEGIN or SCHEMA.
        lastNumber = Math.max(lastNumber + 1, clock.nanoTime()) | 1;
        keepOpen(lastNumber, opened.source(), opened.source().data());
        responder.answer(
                new ByteWriter().int64(lastNumber).rest(opened.head().encode()).toByteArray());
    }

    private void sendNextPiece(long number, RpcResponder<byte[]> responder) {
        Session session = sessions.remove(number);
        if (session == null) {
            responder.refuse("this backup expired after a minute without a request: start it again");
            return;
        }
        try {
            byte[] piece = session.data.readNBytes(PIECE_BYTES);
            if (piece.length < PIECE_BYTES) {
                release(session.source);
            } else {
                keepOpen(number, session.source, session.data);
            }
            responder.answer(piece);
        } catch (IOException e) {
            release(session.source);
            responder.refuse(String.valueOf(e.getMessage()));
        }
    }

    private void keepOpen(long number, SnapshotStore.Source source, InputStream data) {
        sessions.put(number, new Session(source, data, clock.nanoTime()));
        worker.schedule(this::closeIdleSessions, IDLE_TIMEOUT_NANOS);
        closeIdleSessions();
    }

    private void closeIdleSessions() {
        sessions.forEach((number, session) -> {
            if ((closed || clock.nanoTime() - session.lastUsedNanos >= IDLE_TIMEOUT_NANOS)
                    && sessions.remove(number, session)) {
                release(session.source);
            }
        });
    }

    /** Closes all download sessions. Does not close the {@link BackupSource}, which the group has already closed. */
    @Override
    public void close() {
        closed = true;
        closeIdleSessions();
    }

    private static void release(SnapshotStore.Source source) {
        try {
            source.close();
        } catch (IOException e) {
            LOG.warn("closing a snapshot failed: {}", e.toString());
        }
    }
}
