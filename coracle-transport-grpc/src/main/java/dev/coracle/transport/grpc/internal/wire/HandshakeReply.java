package dev.coracle.transport.grpc.internal.wire;

import dev.coracle.codec.Codec;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.Presence;
import dev.coracle.codec.ProtobufReader;
import dev.coracle.codec.ProtobufWriter;
import dev.coracle.transport.grpc.Handshake;
import dev.coracle.transport.grpc.RefusalCode;
import dev.coracle.transport.grpc.Verdict;
import java.io.IOException;

/**
 * The answer to a {@link Handshake}. On a stream of messages it is repeated as a sign of life.
 *
 * @param verdict accepted, or what differs
 * @param incarnation the identity of the receiver's data directory
 * @param frames what may come by a frame connection, too: {@link #MESSAGES}, {@link #SNAPSHOTS} or, as the first
 *     released versions say, nothing
 */
public record HandshakeReply(Verdict verdict, long incarnation, long frames) {
    /** Messages and requests come in frames. */
    public static final long MESSAGES = 1;

    /** All that, and snapshots. */
    public static final long SNAPSHOTS = 2;

    /** One that says nothing of frames. */
    public HandshakeReply(Verdict verdict, long incarnation) {
        this(verdict, incarnation, 0);
    }

    public static final Codec<HandshakeReply> CODEC = new Codec<>(Presence.IMPLICIT) {
        @Override
        protected void write(HandshakeReply answer, ProtobufWriter out) throws IOException {
            out.uint64(1, answer.verdict.isAccepted() ? 0 : numberOf(answer.verdict.code()));
            out.string(2, answer.verdict.text());
            out.uint64(3, answer.incarnation);
            out.uint64(4, answer.frames);
        }

        @Override
        protected HandshakeReply read(ProtobufReader in) throws CodecException {
            long code = 0;
            String text = "";
            long incarnation = 0;
            long frames = 0;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> code = in.counter("Answer.code");
                    case 2 -> text = in.string("Answer.text");
                    case 3 -> incarnation = in.uint64("Answer.incarnation");
                    case 4 -> frames = in.counter("Answer.frames");
                    default -> in.skip();
                }
            }
            return new HandshakeReply(
                    code == 0 ? Verdict.ACCEPTED : Verdict.refused(codeOf(code), text), incarnation, frames);
        }
    };

    /** The number of a code on the wire, where 0 means accepted. */
    private static int numberOf(RefusalCode code) {
        return switch (code) {
            case OTHER -> 1;
            case VERSION -> 2;
            case CLUSTER -> 3;
            case GROUP -> 4;
            case RECEIVER -> 5;
            case INCARNATION -> 6;
            case REMOVED -> 7;
            case IDENTITY -> 8;
            case DIALECT -> 9;
            case COPY -> 10;
            case RUNS_ELSEWHERE -> 11;
        };
    }

    /** The one with a number; {@link RefusalCode#OTHER} for one that only a newer version knows, which is a refusal still. */
    private static RefusalCode codeOf(long number) {
        for (RefusalCode code : RefusalCode.values()) {
            if (numberOf(code) == number) {
                return code;
            }
        }
        return RefusalCode.OTHER;
    }
}
