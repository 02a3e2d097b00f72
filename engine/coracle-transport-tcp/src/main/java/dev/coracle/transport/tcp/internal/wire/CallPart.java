package dev.coracle.transport.tcp.internal.wire;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One request or response in a frame that may contain several.
 *
 * <p>A connection starts with the caller's {@link #greeting}, to which the node responds with its own.
 *
 * @param number the ID that matches a response to its request
 * @param code in a response, the number of a {@link StatusCode} or {@link #WAITING}; in a request, 0 or {@link #BUNDLE}
 * @param refused whether the node refused the request without executing it
 * @param text the description of a failure
 * @param payload an encoded {@link CallRequest}, or the bytes of the response
 * @param bundle a batch of requests, which {@link RequestBatchCodec} encodes and which is sent instead of the payload
 * @param release a callback that runs when the part has been written to the socket or discarded; it is not transmitted
 */
public record CallPart(
        long number,
        int code,
        boolean refused,
        String text,
        byte[] payload,
        List<CallRequest> bundle,
        Runnable release) {
    /** The maximum size of a frame that contains more than one request or response. */
    public static final int FRAME_BYTES = 48 << 10;

    /**
     * The {@code code} of a message that carries a batch of requests; see {@link RequestBatchCodec}. The responses to
     * those requests are numbered consecutively, starting with this message's {@code number}.
     */
    public static final int BUNDLE = 1;

    /**
     * The code of an interim response, which says that one request of a batch will take a long time. The real response
     * follows later.
     */
    public static final int WAITING = 100;

    /** A {@code release} callback that does nothing, for a request or response that has not reserved any memory. */
    public static final Runnable NO_RELEASE = () -> {};

    /** An upper bound for the encoded size of a request or response, excluding its payload and its text. */
    public static final int OVERHEAD_BYTES = 40;

    /** An upper bound for the number of requests or responses in a frame. */
    private static final int MAX_PARTS = FRAME_BYTES / OVERHEAD_BYTES;

    /** The most bytes that one {@code char} needs in UTF-8. */
    private static final int MAX_CHARACTER_BYTES = 3;

    private static final byte[] NO_BYTES = {};

    public static CallPart request(long number, byte[] payload) {
        return new CallPart(number, 0, false, "", payload, List.of(), NO_RELEASE);
    }

    public static CallPart bundle(long number, List<CallRequest> requests) {
        return new CallPart(number, BUNDLE, false, "", NO_BYTES, requests, NO_RELEASE);
    }

    /**
     * Creates the first message that each side sends on a connection. It announces the side's maximum frame size and
     * its support for bundles (batches of requests). Its text is a line break, so that an HTTP server at a mistaken address
     * responds instead of waiting for the end of a request line.
     *
     * @param keepalives whether to request or promise keepalives, which are empty frames. It is sent as {@code refused}
     */
    public static CallPart greeting(int maxFrameBytes, boolean keepalives) {
        return new CallPart(maxFrameBytes, BUNDLE, keepalives, "\r\n\r\n", NO_BYTES, List.of(), NO_RELEASE);
    }

    public static CallPart waiting(long number) {
        return new CallPart(number, WAITING, false, "", NO_BYTES, List.of(), NO_RELEASE);
    }

    public static CallPart reply(long number, CallStatus status, boolean refused, byte @Nullable [] payload) {
        return reply(number, status, refused, payload, NO_RELEASE);
    }

    public static CallPart reply(
            long number, CallStatus status, boolean refused, byte @Nullable [] payload, Runnable release) {

        return new CallPart(
                number,
                status.code().ordinal(),
                refused,
                status.text(),
                payload == null ? NO_BYTES : payload,
                List.of(),
                release);
    }

    /** Returns the number of a frame's first part, given the first bytes of the frame. */
    public static long firstNumberIn(byte[] head) throws IOException {
        ProtobufReader in = ProtobufReader.of(head, 0, head.length);
        try {
            // The part's tag and length, and the number's tag.
            for (int i = 0; i < 3; i++) {
                in.varint("CallParts.part");
            }
            return in.varint("CallPart.number");
        } catch (CodecException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /**
     * Returns an upper bound for the encoded size of this request or response. The bound does not hold for a batch of
     * requests.
     */
    public long maxBytes() {
        return OVERHEAD_BYTES + payload.length + (long) MAX_CHARACTER_BYTES * text.length();
    }

    public boolean isOk() {
        return code == StatusCode.OK.ordinal();
    }

    /** Returns whether this message, received from a caller, carries a batch of requests. */
    public boolean isBundle() {
        return code == BUNDLE;
    }

    public CallStatus status() {
        return StatusCode.of(code).withText(text);
    }

    private static final ProtobufCodec<CallPart> PART = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(CallPart part, ProtobufWriter out) throws IOException {
            out.uint64(1, part.number);
            out.uint64(2, part.code);
            out.bool(3, part.refused);
            out.string(4, part.text);
            out.bytes(5, part.payload);
            if (!part.bundle.isEmpty()) {
                out.message(5, RequestBatchCodec.CODEC, part.bundle);
            }
        }

        @Override
        protected CallPart read(ProtobufReader in) throws CodecException {
            long part = 0;
            long code = 0;
            boolean refused = false;
            String text = "";
            byte[] payload = NO_BYTES;
            List<CallRequest> bundle = List.of();
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> part = in.uint64("CallPart.number");
                    case 2 -> code = in.counter("CallPart.code");
                    case 3 -> refused = in.bool("CallPart.refused");
                    case 4 -> text = in.string("CallPart.text");
                    case 5 -> {
                        // BUNDLE, the code for a batch of requests, has the same value as the status CANCELLED. A
                        // CANCELLED response has no payload, so a payload with this code is always a batch.
                        if (code == BUNDLE) {
                            bundle = in.message(RequestBatchCodec.CODEC, "CallPart.payload");
                        } else {
                            payload = in.bytes("CallPart.payload");
                        }
                    }
                    default -> in.skip();
                }
            }
            return new CallPart(
                    part, (int) Math.min(code, Integer.MAX_VALUE), refused, text, payload, bundle, NO_RELEASE);
        }
    };

    /** The codec for the list of requests or responses in one frame. */
    public static final ProtobufCodec<List<CallPart>> CODEC = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(List<CallPart> parts, ProtobufWriter out) throws IOException {
            for (CallPart part : parts) {
                out.message(1, PART, part);
            }
        }

        @Override
        protected List<CallPart> read(ProtobufReader in) throws CodecException {
            List<CallPart> parts = new ArrayList<>();
            for (int number = in.next(); number != 0; number = in.next()) {
                if (number == 1 && parts.size() == MAX_PARTS) {
                    throw new CodecException("CallParts.part", 0, "more than " + MAX_PARTS + " in one frame");
                } else if (number == 1) {
                    CallPart part = in.message(PART, "CallParts.part");
                    // Allow only one batch of requests per frame, to bound memory use. A frame with many batches of
                    // empty requests would need ten times its size once decoded.
                    if (!parts.isEmpty()
                            && !(part.bundle.isEmpty() && parts.get(0).bundle.isEmpty())) {
                        throw in.malformed("CallParts.part", "a bundle must be alone in its frame");
                    }
                    parts.add(part);
                } else {
                    in.skip();
                }
            }
            return parts;
        }
    };
}
