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
 * The response to a {@link Handshake}. On a message stream, it is repeated periodically as a keepalive.
 *
 * @param verdict whether the handshake is accepted, and the reason if it is refused
 * @param incarnation the unique ID of the responding node's data directory
 * @param frames which traffic the responding node accepts over frame connections: {@link #MESSAGES},
 *     {@link #SNAPSHOTS}, or 0 for none
 */
public record HandshakeReply(Verdict verdict, long incarnation, long frames) {
    /** The value of {@code frames} for a node that accepts Raft messages and requests over frame connections. */
    public static final long MESSAGES = 1;

    /**
     * The value of {@code frames} for a node that accepts Raft messages, requests and snapshots over frame connections.
     */
    public static final long SNAPSHOTS = 2;

    /** Creates a reply that does not offer frames. */
    public HandshakeReply(Verdict verdict, long incarnation) {
        this(verdict, incarnation, 0);
    }

    public static final Codec<HandshakeReply> CODEC = new Codec<>(Presence.IMPLICIT) {
        @Override
        protected void write(HandshakeReply reply, ProtobufWriter out) throws IOException {
            out.uint64(1, reply.verdict.isAccepted() ? 0 : numberOf(reply.verdict.code()));
            out.string(2, reply.verdict.text());
            out.uint64(3, reply.incarnation);
            out.uint64(4, reply.frames);
        }

        @Override
        protected HandshakeReply read(ProtobufReader in) throws CodecException {
            long code = 0;
            String text = "";
            long incarnation = 0;
            long frames = 0;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> code = in.counter("HandshakeReply.code");
                    case 2 -> text = in.string("HandshakeReply.text");
                    case 3 -> incarnation = in.uint64("HandshakeReply.incarnation");
                    case 4 -> frames = in.counter("HandshakeReply.frames");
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

    /**
     * The code for a number. An unknown number, from a newer version, is still a refusal: {@link RefusalCode#OTHER}.
     */
    private static RefusalCode codeOf(long number) {
        for (RefusalCode code : RefusalCode.values()) {
            if (numberOf(code) == number) {
                return code;
            }
        }
        return RefusalCode.OTHER;
    }
}
