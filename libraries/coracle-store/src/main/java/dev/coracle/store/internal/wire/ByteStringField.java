package dev.coracle.store.internal.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import java.io.IOException;

/** Reads and writes a protobuf bytes field as a {@code ByteString}. */
public final class ByteStringField {
    private ByteStringField() {}

    public static ByteString read(ProtobufReader in, String field) throws CodecException {
        return UnsafeByteOperations.unsafeWrap(in.bytes(field));
    }

    public static void write(ProtobufWriter out, int number, ByteString value) throws IOException {
        out.bytes(number, value, value.size(), ByteStringField::copy);
    }

    private static void copy(ByteString value, int offset, int length, byte[] target, int targetOffset) {
        ByteString range = length == value.size() ? value : value.substring(offset, offset + length);
        range.copyTo(target, targetOffset);
    }
}
