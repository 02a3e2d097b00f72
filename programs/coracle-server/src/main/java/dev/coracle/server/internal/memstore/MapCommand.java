package dev.coracle.server.internal.memstore;

import dev.coracle.Codec;
import dev.coracle.codec.Bincode;
import dev.coracle.codec.CodecException;
import org.jspecify.annotations.Nullable;

/**
 * A command for memstore's map. Its result is false if it has a condition that did not hold, and true otherwise. A
 * cluster with raftify nodes supports only {@link InsertCommand}, the only variant of raftify's
 * command enum.
 */
public sealed interface MapCommand permits InsertCommand, PutOrDeleteCommand {
    /** The command codec, which uses bincode like raftify's memstore. */
    Codec<MapCommand> CODEC = new Codec<>() {
        @Override
        public byte[] encode(MapCommand command) {
            Bincode.Writer out = new Bincode.Writer();
            if (command instanceof InsertCommand insert) {
                return out.u32(0).u64(insert.key()).string(insert.value()).toByteArray();
            }
            PutOrDeleteCommand change = (PutOrDeleteCommand) command;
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
                        ? new InsertCommand(in.u64("key"), in.string("value"))
                        : new PutOrDeleteCommand(
                                in.u64("key"), in.optionalString("value"), in.optionalString("condition"));
            } catch (CodecException e) {
                throw new IllegalArgumentException("command: " + e.getMessage(), e);
            }
        }
    };

    /**
     * The codec for a command's result. It encodes true as an empty byte array, because older releases, whose only
     * command always succeeded, use that as their result.
     */
    Codec<Boolean> RESULT = Codec.of(done -> new byte[done ? 0 : 1], bytes -> bytes.length == 0);

    /** Returns the key to write, as an unsigned 64-bit integer. */
    long key();

    /** Returns the key's new value, or null if the command deletes the key. */
    @Nullable
    String value();
}
