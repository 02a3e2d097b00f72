package dev.coracle.store.internal.model;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Extracts the backing array of a key's {@link ByteString} without copying, so that the key tree and the entry can
 * share it.
 */
final class KeyBackingArrayAccessor extends ByteOutput {
    private final int size;
    private byte @Nullable [] whole;

    private KeyBackingArrayAccessor(int size) {
        this.size = size;
    }

    /**
     * Returns a key's bytes, which the caller must not modify. If the key is backed by one whole array, as every
     * decoded key is, that array is returned. Otherwise, the result is a copy.
     */
    static byte[] of(ByteString key) {
        KeyBackingArrayAccessor bytes = new KeyBackingArrayAccessor(key.size());
        try {
            UnsafeByteOperations.unsafeWriteTo(key, bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.whole == null ? key.toByteArray() : bytes.whole;
    }

    /**
     * Captures the array if it contains exactly the key's bytes. The other write methods capture nothing, because the
     * contract of {@link ByteOutput} allows only {@code writeLazy} to retain its argument.
     */
    @Override
    public void writeLazy(byte[] array, int offset, int length) {
        if (length == size && array.length == size) {
            whole = array;
        }
    }

    @Override
    public void writeLazy(ByteBuffer buffer) {}

    @Override
    public void write(byte value) {}

    @Override
    public void write(byte[] array, int offset, int length) {}

    @Override
    public void write(ByteBuffer buffer) {}
}
