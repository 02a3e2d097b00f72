package dev.coracle.server.internal.memstore;

import dev.coracle.StateMachine.PinnedState;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** The number of entries in a snapshot of the map, and the SHA-256 of its bytes. */
record MapSnapshotChecksum(long entries, String sha256) {
    /** Computes the digest of a captured snapshot, and then closes the snapshot. */
    static MapSnapshotChecksum of(PinnedState snapshot) {
        ByteBuffer count = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        OutputStream head = new OutputStream() {
            @Override
            public void write(int value) {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) {
                count.put(bytes, offset, Math.min(length, count.remaining()));
            }
        };
        try (snapshot) {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            snapshot.writeTo(new DigestOutputStream(head, digest));
            return new MapSnapshotChecksum(count.getLong(0), HexFormat.of().formatHex(digest.digest()));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
