package dev.coracle.etcd.internal.http;

import dev.coracle.etcd.internal.call.ServerResourceLimits;
import dev.coracle.etcd.internal.json.JsonToProtobufTranslator;
import dev.coracle.etcd.internal.json.ProtobufMessageSchema;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Collects the JSON body of an HTTP request, and then returns the request messages that it contains. The body may
 * contain several messages only if the request is for a streaming method.
 */
final class RequestBody {
    /**
     * The maximum size of a request body, in bytes. It allows for the largest gRPC message in Base64, plus the
     * surrounding JSON.
     */
    static final int MAX_BYTES = ServerResourceLimits.MAX_MESSAGE_BYTES / 2 * 3;

    private static final byte[] NONE = {};

    private final ProtobufMessageSchema type;
    private final boolean streamed;
    private byte[] bytes = NONE;
    private int length;

    /**
     * The parser for the body's remaining messages. Null before the first message has been read, and again after the
     * last one.
     */
    private @Nullable JsonToProtobufTranslator messages;

    private boolean exhausted;

    RequestBody(ProtobufMessageSchema type, boolean streamed) {
        this.type = type;
        this.streamed = streamed;
    }

    /** Appends a chunk to the body, or returns false if the body would be too large. */
    boolean maybeAdd(ByteBuf piece) {
        int count = piece.readableBytes();
        if (count > MAX_BYTES - length) {
            return false;
        }
        if (length + count > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.min(MAX_BYTES, Math.max(length + count, 2 * length)));
        }
        piece.getBytes(piece.readerIndex(), bytes, length, count);
        length += count;
        return true;
    }

    int memoryBytes() {
        return bytes.length;
    }

    boolean hasNext() {
        return !exhausted;
    }

    /**
     * Returns the next request message in the body, which must have been received completely. As in etcd, an empty body
     * counts as one message without fields.
     *
     * @throws io.grpc.StatusRuntimeException if the message is malformed or too large
     */
    byte[] next() {
        JsonToProtobufTranslator rest =
                Objects.requireNonNullElseGet(messages, () -> new JsonToProtobufTranslator(type, bytes, length));
        messages = rest;
        byte[] message = rest.hasNext() || streamed ? rest.next() : NONE;
        if (!rest.hasNext()) {
            drop();
        } else if (!streamed) {
            throw Status.INVALID_ARGUMENT
                    .withDescription("the request is malformed: nothing must follow its object")
                    .asRuntimeException();
        }
        return message;
    }

    void drop() {
        exhausted = true;
        messages = null;
        bytes = NONE;
    }
}
