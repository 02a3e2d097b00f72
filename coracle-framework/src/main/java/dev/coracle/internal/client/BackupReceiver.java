package dev.coracle.internal.client;

import dev.coracle.internal.backup.Backup;
import dev.coracle.internal.backup.BackupHead;
import dev.coracle.internal.backup.BackupSender;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.client.ClusterBinding.Answer;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.node.StorageException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** The data of a backup, which a client fetches from a {@link BackupSender} one piece at a time. */
public final class BackupReceiver extends InputStream {
    private static final Duration MAX_PIECE = Duration.ofMinutes(1);

    /** A backup that a member holds open. */
    private record Session(Answer member, long number, BackupHead head) {}

    private final OperatorCalls calls;
    private final Session session;
    private long left;
    private byte[] piece = {};
    private int position;
    private boolean ended;

    private BackupReceiver(OperatorCalls calls, Session session) {
        this.calls = calls;
        this.session = session;
        this.left = session.head.dataBytes();
    }

    /** Fetches a backup from any member, and writes it. Blocks the calling thread. */
    public static void receive(OperatorCalls calls, OutputStream out) throws IOException {
        Session session = await(calls.atAnyMember(member -> begin(calls, member)));
        if (session.member.list().isFromOlderMember()) {
            // An older member catches up with the leader, but may then hand out a snapshot that it began earlier.
            // Its next snapshot begins after that one, and is handed out once the first has been read to its end.
            new BackupReceiver(calls, session).transferTo(OutputStream.nullOutputStream());
            Answer member = session.member;
            session = await(calls.run(OperatorCalls.MAX_SNAPSHOT, () -> begin(calls, member)));
        }
        try {
            Backup.write(session.head, new BackupReceiver(calls, session), entries -> {}, out);
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static CompletableFuture<Session> begin(OperatorCalls calls, Answer member) {
        byte[] request = request(BackupSender.BEGIN, OperatorCalls.MAX_SNAPSHOT);
        return calls.callWhileAlive(member.clusterId(), member.address(), CallKind.BACKUP, request)
                .thenApply(Calls.decoding(member.address(), answer -> {
                    ByteReader in = new ByteReader(answer);
                    return new Session(member, in.int64("session"), BackupHead.decode(in.rest()));
                }));
    }

    private static byte[] request(long number, Duration timeout) {
        return new ByteWriter().int64(number).int64(timeout.toNanos()).toByteArray();
    }

    /** Waits for a promise, which lets simulated time pass. */
    private static <T> T await(CompletableFuture<T> promise) throws IOException {
        try {
            return promise.get();
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            throw new IOException(cause.getMessage(), cause);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("the thread was interrupted", e);
        }
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (position == piece.length && !ended) {
            fetch();
        }
        if (position == piece.length) {
            return -1;
        }
        int count = Math.min(length, piece.length - position);
        System.arraycopy(piece, position, target, offset, count);
        position += count;
        return count;
    }

    private void fetch() throws IOException {
        Answer member = session.member;
        byte[] request = request(session.number, MAX_PIECE);
        piece = await(calls.run(
                MAX_PIECE,
                () -> calls.call(member.clusterId(), member.address(), CallKind.BACKUP, request, MAX_PIECE)));
        position = 0;
        left -= piece.length;
        // Only a short piece, which may be empty, ends the member's session.
        ended = piece.length < BackupSender.PIECE_BYTES;
        if (left < 0 || (ended && left > 0)) {
            throw new EOFException(member.address() + ": the snapshot does not have the announced length");
        }
    }
}
