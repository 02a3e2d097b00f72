package dev.coracle.transport.http;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufOutput;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.raft.Check;
import dev.coracle.raft.Message;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * An encoded Raft message with an embedded snapshot, split into the bytes before and after the snapshot's data. The
 * split allows the data to be streamed from disk between the two parts.
 */
record SnapshotMessage(byte[] before, byte[] after) {
    private static final int SNAPSHOT_FIELD = 9;
    private static final int DATA_FIELD = 1;

    /** An upper bound on the size of a snapshot message without its data. */
    private static final int OVERHEAD_BYTES = 1 << 20;

    /** Checks whether snapshot data of the given size fits into one message. */
    static boolean holds(long dataBytes) {
        return dataBytes <= Integer.MAX_VALUE - OVERHEAD_BYTES;
    }

    /**
     * Encodes a message, and splits it at the position of the snapshot's data.
     *
     * @param message a message whose snapshot has no data
     * @param dataBytes the size of the data
     */
    static SnapshotMessage of(ProtobufCodec<Message> codec, Message.InstallSnapshot message, int dataBytes) {
        byte[] encoded = codec.encode(message);
        if (dataBytes == 0) {
            // The snapshot's data is empty, so put the whole message into the second part. That part is sent only after
            // the stored snapshot has been read to its end, so a corrupt snapshot is detected before anything is sent.
            return new SnapshotMessage(new byte[0], encoded);
        }
        try {
            ProtobufReader in = ProtobufReader.of(encoded, 0, encoded.length);
            while (in.next() != SNAPSHOT_FIELD) {
                in.skip();
            }
            ByteBuffer metadata = in.view("Message.snapshot");
            int metadataAt = metadata.arrayOffset();
            int fieldAt = metadataAt - ProtobufOutput.headSize(SNAPSHOT_FIELD, metadata.remaining());

            ByteArrayOutputStream before = new ByteArrayOutputStream();
            ProtobufOutput out = ProtobufOutput.of(before, encoded.length);
            out.write(encoded, 0, fieldAt);
            out.head(SNAPSHOT_FIELD, ProtobufOutput.headSize(DATA_FIELD, dataBytes) + dataBytes + metadata.remaining());
            out.head(DATA_FIELD, dataBytes);
            out.flush();
            return new SnapshotMessage(before.toByteArray(), Arrays.copyOfRange(encoded, metadataAt, encoded.length));
        } catch (CodecException | IOException e) {
            throw Check.unreachable("the codec wrote it: " + e.getMessage());
        }
    }

    /** Returns the total size of the message, including data of the given size. */
    long sizeBytes(long dataBytes) {
        return before.length + dataBytes + after.length;
    }
}
