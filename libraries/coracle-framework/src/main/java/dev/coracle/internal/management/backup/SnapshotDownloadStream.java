package dev.coracle.internal.management.backup;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** An input stream over snapshot data that a backup downloads from a member one chunk at a time. */
public final class SnapshotDownloadStream extends InputStream {
    /** Fetches the next chunk. Every chunk except the last has {@link BackupSender#PIECE_BYTES} bytes. */
    public interface Pieces {
        byte[] next() throws IOException;
    }

    private final Pieces pieces;
    private long remainingBytes;
    private byte[] piece = {};
    private int position;
    private boolean ended;

    public SnapshotDownloadStream(long sizeBytes, Pieces pieces) {
        this.pieces = pieces;
        remainingBytes = sizeBytes;
    }

    /**
     * Waits for a future, and converts its failure to an {@code IOException}. In a simulation, the wait advances
     * simulated time.
     */
    public static <T> T await(CompletableFuture<T> promise) throws IOException {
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
        piece = pieces.next();
        position = 0;
        remainingBytes -= piece.length;
        // Keep fetching until a short, possibly empty, chunk arrives, because only that ends the session on the member.
        ended = piece.length < BackupSender.PIECE_BYTES;
        if (remainingBytes < 0 || (ended && remainingBytes > 0)) {
            throw new EOFException("the member's snapshot does not have the announced length");
        }
    }
}
