package dev.coracle.store.internal.model;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Gets at the array of a key, so that the tree and the entry share it. */
final class KeyBytes extends ByteOutput {
    private final int size;
    private byte @Nullable [] whole;

    private KeyBytes(int size) {
        this.size = size;
    }

    /** The bytes of a key, which must not be changed. They are a copy unless the key is one whole array, as each decoded key is. */
    static byte[] of(ByteString key) {
        KeyBytes bytes = new KeyBytes(key.size());
        try {
            UnsafeByteOperations.unsafeWriteTo(key, bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.whole == null ? key.toByteArray() : bytes.whole;
    }

    /** Of the arrays that are passed to a {@link ByteOutput}, only those of this method may be kept. */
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
