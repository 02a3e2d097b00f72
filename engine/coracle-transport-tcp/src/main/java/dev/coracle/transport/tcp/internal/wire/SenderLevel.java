package dev.coracle.transport.tcp.internal.wire;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.transport.tcp.internal.spi.Handshake;

/** Refuses the handshakes and requests of releases that state no {@linkplain Handshake#LEVEL level} in them. */
public final class SenderLevel {
    public static final String OUTDATED =
            "the sender's release of Coracle is too old for this one: upgrade all members and"
                    + " clients to release 10 first, and follow its changelog";

    private SenderLevel() {}

    static void require(long level, String field, ProtobufReader in) throws CodecException {
        if (level == 0) {
            throw in.malformed(field, OUTDATED);
        }
    }
}
