package dev.coracle.internal.management.verify;

import dev.coracle.StateMachine;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.function.BooleanSupplier;

/** Hashes a snapshot without storing it. */
final class SnapshotHashingStream extends OutputStream {
    private final MessageDigest digest;
    private final BooleanSupplier cancelled;

    private SnapshotHashingStream(MessageDigest digest, BooleanSupplier cancelled) {
        this.digest = digest;
        this.cancelled = cancelled;
    }

    /**
     * Returns the hexadecimal SHA-256 hash of the bytes that a state machine's snapshot writes, and closes the
     * snapshot. Throws an exception if {@code cancelled} returns true while the snapshot is being written.
     */
    static String digest(StateMachine.PinnedState pinned, BooleanSupplier cancelled) {
        try (pinned) {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            OutputStream out = new BufferedOutputStream(new SnapshotHashingStream(digest, cancelled));
            pinned.writeTo(out);
            out.flush();
            return HexFormat.of().formatHex(digest.digest());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value});
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        if (cancelled.getAsBoolean()) {
            throw new IOException("the verification has ended");
        }
        digest.update(bytes, offset, length);
    }
}
