package dev.coracle.transport.grpc.internal.wire;

import dev.coracle.codec.Codec;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.Presence;
import dev.coracle.codec.ProtobufReader;
import dev.coracle.codec.ProtobufWriter;
import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request or its answer, which share a frame with others. The first frame of a caller has a part without a payload, whose
 * number is the longest frame that the caller takes; a node answers that with an empty frame.
 *
 * @param number the same for a request and its answer
 * @param code how the request ended, as gRPC numbers it; 0 in a request
 * @param refused whether the node refused the request, so that nothing was done
 * @param text what the node says of a request that was not answered
 * @param payload a {@link CallRequest}, or the bytes of the answer
 * @param release run when the part has been written to the socket or discarded; not on the wire
 */
public record CallPart(long number, int code, boolean refused, String text, byte[] payload, Runnable release) {
    /** A frame with several parts is no longer than this. */
    public static final int FRAME_BYTES = 48 << 10;

    /** The release of a part whose memory is not counted. */
    public static final Runnable NOTHING = () -> {};

    /** More bytes than a part needs beside its payload and its text. */
    private static final int OVERHEAD_BYTES = 40;

    /** More parts than fit into a frame that has several. */
    private static final int MOST_PARTS = FRAME_BYTES / OVERHEAD_BYTES;

    /** The most bytes of a character. */
    private static final int MOST_CHARACTER_BYTES = 3;

    public static CallPart request(long number, byte[] payload) {
        return new CallPart(number, 0, false, "", payload, NOTHING);
    }

    public static CallPart answer(long number, Status status, boolean refused, byte @Nullable [] payload) {
        return answer(number, status, refused, payload, NOTHING);
    }

    public static CallPart answer(
            long number, Status status, boolean refused, byte @Nullable [] payload, Runnable release) {
        String text = status.getDescription() == null ? "" : status.getDescription();
        return new CallPart(
                number, status.getCode().value(), refused, text, payload == null ? new byte[0] : payload, release);
    }

    /** The most that it takes in a frame. */
    public long maxBytes() {
        return OVERHEAD_BYTES + payload.length + (long) MOST_CHARACTER_BYTES * text.length();
    }

    public Status status() {
        return Status.fromCodeValue(code).withDescription(text);
    }

    private static final Codec<CallPart> PART = new Codec<>(Presence.IMPLICIT) {
        @Override
        protected void write(CallPart part, ProtobufWriter out) throws IOException {
            out.uint64(1, part.number);
            out.uint64(2, part.code);
            out.bool(3, part.refused);
            out.string(4, part.text);
            out.bytes(5, part.payload);
        }

        @Override
        protected CallPart read(ProtobufReader in) throws CodecException {
            long part = 0;
            long code = 0;
            boolean refused = false;
            String text = "";
            byte[] payload = {};
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> part = in.uint64("CallPart.number");
                    case 2 -> code = in.counter("CallPart.code");
                    case 3 -> refused = in.bool("CallPart.refused");
                    case 4 -> text = in.string("CallPart.text");
                    case 5 -> payload = in.bytes("CallPart.payload");
                    default -> in.skip();
                }
            }
            return new CallPart(part, (int) Math.min(code, Integer.MAX_VALUE), refused, text, payload, NOTHING);
        }
    };

    /** The parts of one frame. */
    public static final Codec<List<CallPart>> CODEC = new Codec<>(Presence.IMPLICIT) {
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
                if (number == 1 && parts.size() == MOST_PARTS) {
                    throw new CodecException("CallParts.part", 0, "more than " + MOST_PARTS + " in one frame");
                } else if (number == 1) {
                    parts.add(in.message(PART, "CallParts.part"));
                } else {
                    in.skip();
                }
            }
            return parts;
        }
    };
}
