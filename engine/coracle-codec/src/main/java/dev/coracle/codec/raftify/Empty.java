package dev.coracle.codec.raftify;

import dev.coracle.codec.Codec;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.Presence;
import dev.coracle.codec.ProtobufReader;
import dev.coracle.codec.ProtobufWriter;

/** The empty message, for raftify calls that have no argument or no result. */
public record Empty() {
    /** The protobuf codec for this message, which writes no bytes and skips all fields. */
    public static final Codec<Empty> CODEC = new Codec<>(Presence.IMPLICIT) {
        @Override
        protected void write(Empty empty, ProtobufWriter out) {}

        @Override
        protected Empty read(ProtobufReader in) throws CodecException {
            while (in.next() != 0) {
                in.skip();
            }
            return new Empty();
        }
    };
}
