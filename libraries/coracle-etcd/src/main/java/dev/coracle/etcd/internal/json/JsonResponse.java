package dev.coracle.etcd.internal.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.stream.JsonWriter;
import dev.coracle.etcd.internal.wire.EtcdResponse;
import io.grpc.Status;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;

/**
 * A response that is translated from protobuf to JSON. The translation runs twice. The first pass only computes the
 * size, so that memory can be reserved for the JSON. The second pass writes the output.
 */
public final class JsonResponse implements EtcdResponse {
    private static final int BUFFER_CHARS = 512;

    private final EtcdResponse bytes;
    private final ProtobufMessageSchema type;
    private final boolean streamed;
    private int size;

    /**
     * Creates a JSON response and measures its size.
     *
     * @param streamed whether the response is one line of a stream, and is therefore wrapped in an object's
     *     {@code result} field
     * @throws io.grpc.StatusRuntimeException if the response exceeds {@code maxBytes}
     */
    public JsonResponse(EtcdResponse bytes, ProtobufMessageSchema type, boolean streamed, int maxBytes) {
        this.bytes = bytes;
        this.type = type;
        this.streamed = streamed;
        try {
            writeTo(new Counter(maxBytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public void writeTo(OutputStream target) throws IOException {
        Writer text = new BufferedWriter(new OutputStreamWriter(target, UTF_8), BUFFER_CHARS);
        text.write(streamed ? "{\"result\":" : "");
        ProtobufToJsonTranslator translator = new ProtobufToJsonTranslator(type, new JsonWriter(text));
        bytes.writeTo(translator);
        translator.endMessage();
        text.write(streamed ? "}\n" : "");
        text.flush();
    }

    private final class Counter extends OutputStream {
        private final int maxBytes;

        Counter(int maxBytes) {
            this.maxBytes = maxBytes;
        }

        @Override
        public void write(int value) {
            write(new byte[1], 0, 1);
        }

        @Override
        public void write(byte[] source, int offset, int length) {
            if (length > maxBytes - size) {
                throw Status.RESOURCE_EXHAUSTED
                        .withDescription("response: it has more than " + maxBytes
                                + " bytes as JSON; ask for less. If the request was a write, it has taken effect")
                        .asRuntimeException();
            }
            size += length;
        }
    }
}
