package dev.coracle.etcd.internal.wire;

import com.google.protobuf.ByteString;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import dev.coracle.store.internal.wire.ByteStringField;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Declares and decodes the fields of a protobuf request message. Nested messages are not decoded: they are declared as
 * byte fields, and parsed separately.
 */
final class ProtobufRequestSchema extends ProtobufCodec<ProtobufRequestSchema.Values> {
    private static final int MAX_FIELD_NUMBER = 8;

    private enum Type {
        NUMBER,
        BYTES,
        CONSTANTS
    }

    private record Field(String name, Type type) {}

    /**
     * The decoded field values of one message, indexed by field number. A field that was absent reads as zero or as
     * empty.
     */
    static final class Values {
        private final long[] numbers = new long[MAX_FIELD_NUMBER + 1];
        private final @Nullable ByteString[] bytes = new ByteString[MAX_FIELD_NUMBER + 1];

        long number(int field) {
            return numbers[field];
        }

        boolean flag(int field) {
            return numbers[field] != 0;
        }

        /** Checks whether a repeated enum field contains a constant. */
        boolean includes(int field, int constant) {
            return (numbers[field] & (1L << constant)) != 0;
        }

        boolean hasBytes(int field) {
            return bytes[field] != null;
        }

        ByteString bytes(int field) {
            return Objects.requireNonNullElse(bytes[field], ByteString.EMPTY);
        }

        Values message(int field, ProtobufRequestSchema schema) throws CodecException {
            return schema.decode(bytes(field).asReadOnlyByteBuffer());
        }
    }

    private final String message;
    private final Map<Integer, Field> fields = new HashMap<>();

    ProtobufRequestSchema(String message) {
        super(Presence.IMPLICIT);
        this.message = message;
    }

    /** Declares an integer, boolean or enum field. */
    ProtobufRequestSchema number(int number, String name) {
        return with(number, name, Type.NUMBER);
    }

    ProtobufRequestSchema bytes(int number, String name) {
        return with(number, name, Type.BYTES);
    }

    /** Declares a repeated enum. */
    ProtobufRequestSchema constants(int number, String name) {
        return with(number, name, Type.CONSTANTS);
    }

    private ProtobufRequestSchema with(int number, String name, Type type) {
        fields.put(Objects.checkIndex(number, MAX_FIELD_NUMBER + 1), new Field(message + "." + name, type));
        return this;
    }

    @Override
    protected Values read(ProtobufReader in) throws CodecException {
        Values values = new Values();
        for (int number = in.next(); number != 0; number = in.next()) {
            Field field = fields.get(number);
            if (field == null) {
                in.skip();
            } else if (field.type == Type.NUMBER) {
                values.numbers[number] = in.int64(field.name);
            } else if (field.type == Type.BYTES) {
                values.bytes[number] = ByteStringField.read(in, field.name);
            } else {
                values.numbers[number] |= readConstants(in, field.name);
            }
        }
        return values;
    }

    /** Reads a repeated enum field into a bit mask. Unknown constants are ignored, as in etcd. */
    private static long readConstants(ProtobufReader in, String name) throws CodecException {
        List<Long> constants = new ArrayList<>();
        in.uint64s(constants, name);
        long bits = 0;
        for (long constant : constants) {
            bits |= constant >= 0 && constant < Long.SIZE ? 1L << constant : 0;
        }
        return bits;
    }

    @Override
    protected void write(Values values, ProtobufWriter out) {
        throw new UnsupportedOperationException("the server only reads " + message);
    }
}
