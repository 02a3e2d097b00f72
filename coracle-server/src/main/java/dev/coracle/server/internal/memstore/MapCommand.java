package dev.coracle.server.internal.memstore;

import dev.coracle.Codec;
import dev.coracle.codec.Bincode;
import dev.coracle.codec.CodecException;
import org.jspecify.annotations.Nullable;

/**
 * A command of the store. Its result tells whether the condition held that it may have; without one it is true. In a cluster
 * with nodes of raftify there is only {@link Insert}, the one variant of the enum there.
 */
public sealed interface MapCommand permits Insert, Change {
    /** Bincode, as raftify's memstore has its commands. */
    Codec<MapCommand> CODEC = new Codec<>() {
        @Override
        public byte[] encode(MapCommand command) {
            Bincode.Writer out = new Bincode.Writer();
            if (command instanceof Insert insert) {
                return out.u32(0).u64(insert.key()).string(insert.value()).toByteArray();
            }
            Change change = (Change) command;
            return out.u32(1)
                    .u64(change.key())
                    .optionalString(change.value())
                    .optionalString(change.condition())
                    .toByteArray();
        }

        @Override
        public MapCommand decode(byte[] bytes) {
            Bincode.Reader in = new Bincode.Reader(bytes);
            try {
                return in.variant(2, "command") == 0
                        ? new Insert(in.u64("key"), in.string("value"))
                        : new Change(in.u64("key"), in.optionalString("value"), in.optionalString("condition"));
            } catch (CodecException e) {
                throw new IllegalArgumentException("command: " + e.getMessage(), e);
            }
        }
    };

    /** True takes no bytes: so does the result of an insertion in versions that know no other command. */
    Codec<Boolean> RESULT = Codec.of(done -> new byte[done ? 0 : 1], bytes -> bytes.length == 0);

    /** The key that is written, a u64. */
    long key();

    /** The text that is there afterwards; null for none. */
    @Nullable
    String value();
}
