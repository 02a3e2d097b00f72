package dev.coracle.transport.http;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.coracle.codec.internal.Codec;
import dev.coracle.raft.Check;
import dev.coracle.raft.Message;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;

/**
 * An encoded Raft message with an embedded snapshot, split into the bytes before and after the snapshot's data. The
 * split allows the data to be streamed from disk between the two parts.
 */
record SnapshotMessage(byte[] before, byte[] after) {
    private static final int SNAPSHOT_TAG = 9 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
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
    static SnapshotMessage of(Codec<Message> codec, Message.InstallSnapshot message, int dataBytes) {
        byte[] encoded = codec.encode(message);
        if (dataBytes == 0) {
            // The snapshot's data is empty, so put the whole message into the second part. That part is sent only after
            // the stored snapshot has been read to its end, so a corrupt snapshot is detected before anything is sent.
            return new SnapshotMessage(new byte[0], encoded);
        }
        try {
            CodedInputStream in = CodedInputStream.newInstance(encoded);
            for (int tag = in.readTag(); tag != SNAPSHOT_TAG; tag = in.readTag()) {
                in.skipField(tag);
            }
            int fieldsBefore = in.getTotalBytesRead();
            int snapshotBytes = in.readRawVarint32();
            int metadataAt = in.getTotalBytesRead();

            ByteArrayOutputStream before = new ByteArrayOutputStream();
            CodedOutputStream out = CodedOutputStream.newInstance(before);
            out.write(encoded, 0, fieldsBefore);
            int dataHeadBytes =
                    CodedOutputStream.computeTagSize(DATA_FIELD) + CodedOutputStream.computeUInt32SizeNoTag(dataBytes);
            out.writeUInt32NoTag(dataHeadBytes + dataBytes + snapshotBytes);
            out.writeTag(DATA_FIELD, WireFormat.WIRETYPE_LENGTH_DELIMITED);
            out.writeUInt32NoTag(dataBytes);
            out.flush();
            return new SnapshotMessage(before.toByteArray(), Arrays.copyOfRange(encoded, metadataAt, encoded.length));
        } catch (IOException e) {
            throw Check.unreachable("the codec wrote it: " + e.getMessage());
        }
    }

    /** Returns the total size of the message, including data of the given size. */
    long sizeBytes(long dataBytes) {
        return before.length + dataBytes + after.length;
    }
}
