package dev.coracle.transport.tcp.internal.wire;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.spi.RefusalCode;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import java.io.IOException;

/**
 * The response to a {@link Handshake}. On a message stream, it is repeated periodically as a keepalive.
 *
 * @param verdict whether the handshake is accepted, and the reason if it is refused
 * @param incarnation the unique ID of the responding node's data directory
 */
public record HandshakeReply(Verdict verdict, long incarnation) {

    public static final ProtobufCodec<HandshakeReply> CODEC = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(HandshakeReply reply, ProtobufWriter out) throws IOException {
            out.uint64(1, reply.verdict.isAccepted() ? 0 : numberOf(reply.verdict.code()));
            out.string(2, reply.verdict.text());
            out.uint64(3, reply.incarnation);
        }

        @Override
        protected HandshakeReply read(ProtobufReader in) throws CodecException {
            long code = 0;
            String text = "";
            long incarnation = 0;

            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> code = in.counter("HandshakeReply.code");
                    case 2 -> text = in.string("HandshakeReply.text");
                    case 3 -> incarnation = in.uint64("HandshakeReply.incarnation");

                    default -> in.skip();
                }
            }
            return new HandshakeReply(code == 0 ? Verdict.ACCEPTED : Verdict.refused(codeOf(code), text), incarnation);
        }
    };

    /**
     * Returns the number that represents a refusal code on the wire. The number 0 is reserved for an accepted
     * handshake.
     */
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
     * Returns the refusal code for a number on the wire. Returns {@link RefusalCode#OTHER} for an unknown number, which
     * a newer version may send.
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
