package dev.coracle.etcd.internal.json;

import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import dev.coracle.etcd.internal.call.EtcdErrors;
import dev.coracle.etcd.internal.call.ServerResourceLimits;
import dev.coracle.etcd.internal.json.ProtobufMessageSchema.Field;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.BitSet;

/**
 * Translates the JSON objects in an untrusted request body into the protobuf bytes that a gRPC client would have sent.
 * As in etcd, unknown fields and {@code null} are ignored, numbers may be strings, and enums may be numbers.
 */
public final class JsonToProtobufTranslator {
    /** The maximum JSON nesting depth. Each nested transaction uses three levels. */
    private static final int MAX_DEPTH = 120;

    private static final int MAX_NUMBER_CHARS = 40;
    private static final int MAX_ERROR_CHARS = 200;
    private static final int BUFFER_BYTES = 64;

    private final ProtobufMessageSchema type;
    private final byte[] body;
    private final int length;
    private int position;

    public JsonToProtobufTranslator(ProtobufMessageSchema type, byte[] body, int length) {
        this.type = type;
        this.body = body;
        this.length = length;
    }

    /** Whether anything but white space is left. */
    public boolean hasNext() {
        while (position < length && " \t\r\n".indexOf(body[position]) >= 0) {
            position++;
        }
        return position < length;
    }

    /**
     * Reads the next object.
     *
     * @throws StatusRuntimeException if it is malformed or too large
     */
    public byte[] next() {
        try {
            return message(new JsonReader(new InputStreamReader(new Source(), StandardCharsets.UTF_8)), type, 0)
                    .toByteArray();
        } catch (IOException e) {
            // Replace Gson's message, which is addressed to programmers who call Gson.
            throw malformed("it is not valid JSON, before byte " + position);
        }
    }

    private static ByteString message(JsonReader in, ProtobufMessageSchema message, int depth) throws IOException {
        expect(in, JsonToken.BEGIN_OBJECT, "an object");
        checkDepth(depth);
        ByteString.Output bytes = ByteString.newOutput(BUFFER_BYTES);
        CodedOutputStream out = CodedOutputStream.newInstance(bytes, BUFFER_BYTES);
        BitSet seen = new BitSet();
        in.beginObject();
        while (in.hasNext()) {
            Field field = message.field(in.nextName());
            if (field == null || in.peek() == JsonToken.NULL) {
                skip(in, depth + 1);
            } else if (seen.get(field.number())) {
                throw malformed(field.name() + " must be given only once");
            } else {
                seen.set(field.number());
                values(in, field, out, depth + 1);
            }
        }
        in.endObject();
        out.flush();
        return bytes.toByteString();
    }

    private static void values(JsonReader in, Field field, CodedOutputStream out, int depth) throws IOException {
        if (field.repeated()) {
            expect(in, JsonToken.BEGIN_ARRAY, "an array");
            in.beginArray();
            while (in.hasNext()) {
                value(in, field, out, depth + 1);
            }
            in.endArray();
        } else {
            value(in, field, out, depth);
        }
    }

    private static void value(JsonReader in, Field field, CodedOutputStream out, int depth) throws IOException {
        switch (field.type()) {
            case INT64, UINT64, ENUM -> out.writeInt64(field.number(), number(in, field));
            case BOOL -> {
                expect(in, JsonToken.BOOLEAN, "true or false");
                out.writeBool(field.number(), in.nextBoolean());
            }
            case BYTES -> out.writeByteArray(field.number(), base64(in, field));
            case MESSAGE -> out.writeBytes(field.number(), message(in, field.message(), depth));
            case STRING -> throw new IllegalStateException(field.name() + ": no request that is served has a text");
        }
        if (out.getTotalBytesWritten() > ServerResourceLimits.MAX_MESSAGE_BYTES) {
            throw EtcdErrors.TOO_LARGE.asRuntimeException();
        }
    }

    private static long number(JsonReader in, Field field) throws IOException {
        boolean unsigned = field.type() == ProtobufMessageSchema.Type.UINT64;
        String text = in.peek() == JsonToken.STRING || in.peek() == JsonToken.NUMBER ? in.nextString() : "";
        if (field.constants().contains(text)) {
            return field.constants().indexOf(text);
        }
        try {
            if (text.length() > MAX_NUMBER_CHARS) {
                throw new NumberFormatException();
            }
            // Use BigDecimal, because some clients write 1000 as 1000.0 or 1e3.
            long number = unsigned ? Long.parseUnsignedLong(text) : new BigDecimal(text).longValueExact();
            return field.type() == ProtobufMessageSchema.Type.ENUM ? Math.toIntExact(number) : number;
        } catch (NumberFormatException | ArithmeticException e) {
            throw malformed(field.name() + " must be "
                    + (field.constants().isEmpty()
                            ? (unsigned ? "an unsigned" : "a signed") + " integer of 64 bits"
                            : "one of " + field.constants())
                    + (text.isEmpty() ? "" : ", not " + text));
        }
    }

    private static byte[] base64(JsonReader in, Field field) throws IOException {
        expect(in, JsonToken.STRING, "a base64 string");
        // Remove line breaks, which the base64 command inserts.
        String text = in.nextString().replace("\n", "").replace("\r", "");
        try {
            return (text.contains("-") || text.contains("_") ? Base64.getUrlDecoder() : Base64.getDecoder())
                    .decode(text);
        } catch (IllegalArgumentException e) {
            throw malformed(field.name() + " must be a base64 string, not " + text);
        }
    }

    /**
     * Skips a JSON value, and fails if it is nested too deeply. Gson's own {@code skipValue} is not used, because older
     * versions accept any depth and allocate memory for each level.
     */
    private static void skip(JsonReader in, int depth) throws IOException {
        checkDepth(depth);
        if (in.peek() == JsonToken.BEGIN_ARRAY) {
            in.beginArray();
            while (in.hasNext()) {
                skip(in, depth + 1);
            }
            in.endArray();
        } else if (in.peek() == JsonToken.BEGIN_OBJECT) {
            in.beginObject();
            while (in.hasNext()) {
                var unused = in.nextName();
                skip(in, depth + 1);
            }
            in.endObject();
        } else {
            in.skipValue();
        }
    }

    private static void checkDepth(int depth) {
        if (depth > MAX_DEPTH) {
            throw malformed("it must be nested at most " + MAX_DEPTH + " levels deep");
        }
    }

    private static void expect(JsonReader in, JsonToken token, String what) throws IOException {
        if (in.peek() != token) {
            throw malformed(in.getPath().replaceFirst("^\\$$", "it").replaceFirst("^\\$\\.", "") + " must be " + what);
        }
    }

    private static StatusRuntimeException malformed(String rule) {
        String shown = rule.length() > MAX_ERROR_CHARS ? rule.substring(0, MAX_ERROR_CHARS) + "..." : rule;
        return Status.INVALID_ARGUMENT
                .withDescription("the request is malformed: " + shown)
                .asRuntimeException();
    }

    /**
     * Supplies the request body to Gson. Each read stops after a closing brace, so that Gson does not buffer the start
     * of the next JSON object. Gson skips a byte order mark.
     */
    private final class Source extends InputStream {
        @Override
        public int read(byte[] target, int offset, int wanted) {
            int count = 0;
            while (count < wanted && position < length && (count == 0 || body[position - 1] != '}')) {
                target[offset + count++] = body[position++];
            }
            return count == 0 && wanted > 0 ? -1 : count;
        }

        @Override
        public int read() {
            return position < length ? body[position++] & 0xff : -1;
        }
    }
}
