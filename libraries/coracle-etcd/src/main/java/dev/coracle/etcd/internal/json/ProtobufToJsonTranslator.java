package dev.coracle.etcd.internal.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.stream.JsonWriter;
import dev.coracle.etcd.internal.json.ProtobufMessageSchema.Field;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Translates a response's protobuf bytes to JSON as they are written, buffering one field at a time. The bytes must
 * come from this server's encoder, which writes only declared fields, omits default values, and writes the elements of
 * a repeated field consecutively.
 */
final class ProtobufToJsonTranslator extends OutputStream {
    /** A message that is being translated, with the byte position at which it ends. */
    private static final class Level {
        final ProtobufMessageSchema type;
        final long end;

        /** The field of this message that was most recently written as JSON. */
        @Nullable
        Field field;

        Level(ProtobufMessageSchema type, long end) {
            this.type = type;
            this.end = end;
        }
    }

    private final JsonWriter out;
    private final Deque<Level> levels = new ArrayDeque<>();
    private long position;
    private long varint;
    private int shift;

    /** The field whose value or length is read next, or null if a tag is read next. */
    private @Nullable Field field;

    /** Collects the bytes of the current protobuf field until all of them have arrived. */
    private byte @Nullable [] content;

    private int filled;

    ProtobufToJsonTranslator(ProtobufMessageSchema type, JsonWriter out) throws IOException {
        this.out = out;
        beginMessage(type, Long.MAX_VALUE);
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] source, int offset, int length) throws IOException {
        for (int at = offset; at < offset + length; ) {
            if (content == null) {
                position++;
                onVarintByte(source[at++]);
            } else {
                int count = Math.min(content.length - filled, offset + length - at);
                System.arraycopy(source, at, content, filled, count);
                at += count;
                filled += count;
                position += count;
            }
            if (content != null && filled == content.length) {
                boolean text = Objects.requireNonNull(field).type() == ProtobufMessageSchema.Type.STRING;
                out.value(
                        text ? new String(content, UTF_8) : Base64.getEncoder().encodeToString(content));
                content = null;
                field = null;
            }
            while (levels.getLast().end == position) {
                endMessage();
            }
        }
    }

    private void onVarintByte(byte next) throws IOException {
        varint |= (next & 0x7fL) << shift;
        shift += 7;
        if (next >= 0) {
            if (field == null) {
                field = beginField((int) (varint >>> 3));
            } else {
                onValue(field, varint);
            }
            varint = 0;
            shift = 0;
        }
    }

    private Field beginField(int number) throws IOException {
        Level level = levels.getLast();
        Field next = Objects.requireNonNull(level.type.field(number), "a response has a field without a name");
        if (level.field == null || level.field.number() != number) {
            maybeEndList(level);
            out.name(next.name());
            if (next.repeated()) {
                out.beginArray();
            }
            level.field = next;
        }
        return next;
    }

    private void onValue(Field current, long value) throws IOException {
        field = null;
        switch (current.type()) {
            case INT64 -> out.value(Long.toString(value));
            case UINT64 -> out.value(Long.toUnsignedString(value));
            case BOOL -> out.value(value != 0);
            case ENUM -> out.value(current.constants().get((int) value));
            case MESSAGE -> beginMessage(current.message(), position + value);
            case BYTES, STRING -> {
                field = current;
                content = new byte[(int) value];
                filled = 0;
            }
        }
    }

    private void beginMessage(ProtobufMessageSchema type, long end) throws IOException {
        levels.addLast(new Level(type, end));
        out.beginObject();
    }

    /**
     * Ends the JSON object of the innermost open message. The user of this class must call this method once for the
     * outermost message, because protobuf does not encode that message's length.
     */
    void endMessage() throws IOException {
        maybeEndList(levels.removeLast());
        out.endObject();
    }

    private void maybeEndList(Level level) throws IOException {
        if (level.field != null && level.field.repeated()) {
            out.endArray();
        }
    }
}
