package dev.coracle.transport.tcp.internal.wire;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A chunk of a snapshot's data, or the marker for the end of the data.
 *
 * @param data the chunk's bytes in a heap buffer; encoding does not change the buffer's position, and decoding does not
 *     copy the bytes from the frame
 * @param end whether this is the end marker, which carries no data
 * @param checksum the CRC32C of the snapshot's entire data; set only in the end marker
 * @param position the chunk's offset in the snapshot's data, which must equal the number of bytes that the receiver
 *     already has, or be 0 to restart the transfer
 */
public record SnapshotChunk(ByteBuffer data, boolean end, long checksum, long position) {
    private static final ByteBuffer NO_DATA = ByteBuffer.allocate(0);

    public static final ProtobufCodec<SnapshotChunk> CODEC = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(SnapshotChunk chunk, ProtobufWriter out) throws IOException {
            out.bytes(1, chunk.data.array(), chunk.data.arrayOffset() + chunk.data.position(), chunk.data.remaining());
            out.bool(2, chunk.end);
            out.uint64(3, chunk.checksum);
            out.uint64(4, chunk.position);
        }

        @Override
        protected SnapshotChunk read(ProtobufReader in) throws CodecException {
            ByteBuffer data = NO_DATA;
            boolean end = false;
            long checksum = 0;
            long position = 0;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> data = in.view("SnapshotChunk.data");
                    case 2 -> end = in.bool("SnapshotChunk.end");
                    case 3 -> checksum = in.uint64("SnapshotChunk.checksum");
                    case 4 -> position = in.counter("SnapshotChunk.position");
                    default -> in.skip();
                }
            }
            return new SnapshotChunk(data, end, checksum, position);
        }
    };

    public static SnapshotChunk of(long position, byte[] data) {
        return of(position, ByteBuffer.wrap(data));
    }

    public static SnapshotChunk of(long position, ByteBuffer data) {
        return new SnapshotChunk(data, false, 0, position);
    }

    public static SnapshotChunk end(long position, long checksum) {
        return new SnapshotChunk(NO_DATA, true, checksum, position);
    }
}
