package dev.coracle.transport.grpc.internal.raftify;

import dev.coracle.codec.internal.MessageCodec;
import dev.coracle.codec.internal.ProtobufOutput;
import dev.coracle.node.SnapshotStore;
import dev.coracle.raft.Message;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A Raft message with the snapshot's data inline, as raftify expects it. The data is read block by block while the
 * message is written:
 *
 * <pre>
 *   the message's other fields | 9: snapshot, its length | 1: data, its length | the data | 2: metadata
 * </pre>
 */
final class SnapshotPayload implements LazilySerializedPayload {
    private static final int SNAPSHOT_FIELD = 9;
    private static final int DATA_FIELD = 1;
    private static final int BLOCK_BYTES = 64 << 10;

    private final byte[] leadingFields;
    private final byte[] metadata;
    private final SnapshotStore.Source source;
    private final int dataSize;
    private volatile @Nullable IOException failure;

    /** Creates a payload from a message without snapshot data, and the source of that data. */
    SnapshotPayload(MessageCodec codec, Message.InstallSnapshot message, SnapshotStore.Source source) {
        this.source = source;
        dataSize = Math.toIntExact(source.size());
        metadata = codec.snapshots().encode(message.snapshot());
        byte[] whole = codec.messages().encode(message);
        // The snapshot is the last field of the encoded message. Truncate the encoding before that field, to get only
        // the other fields.
        int snapshotSize = ProtobufOutput.headSize(SNAPSHOT_FIELD, metadata.length) + metadata.length;
        leadingFields = Arrays.copyOf(whole, whole.length - snapshotSize);
    }

    @Override
    public int size() {
        int snapshotSize = snapshotSize();
        return leadingFields.length + ProtobufOutput.headSize(SNAPSHOT_FIELD, snapshotSize) + snapshotSize;
    }

    private int snapshotSize() {
        int data = dataSize == 0 ? 0 : ProtobufOutput.headSize(DATA_FIELD, dataSize) + dataSize;
        return data + metadata.length;
    }

    @Override
    public void writeTo(ProtobufOutput out) throws IOException {
        out.write(leadingFields);
        out.head(SNAPSHOT_FIELD, snapshotSize());
        if (dataSize > 0) {
            out.head(DATA_FIELD, dataSize);
            try {
                copyData(out);
            } catch (IOException e) {
                failure = e;
                throw e;
            }
        }
        out.write(metadata);
    }

    /** The error that occurred while copying the data, which gRPC does not report; null if there was none. */
    @Nullable
    IOException failure() {
        return failure;
    }

    private void copyData(ProtobufOutput out) throws IOException {
        InputStream data = source.data();
        byte[] block = new byte[BLOCK_BYTES];
        int left = dataSize;
        while (left > 0) {
            int count = data.readNBytes(block, 0, Math.min(left, block.length));
            if (count == 0) {
                throw new IOException(
                        "the snapshot declares " + dataSize + " bytes of data, but has " + left + " fewer");
            }
            out.write(block, 0, count);
            left -= count;
        }
        if (data.read() >= 0) {
            throw new IOException("the snapshot declares " + dataSize + " bytes of data, but has more");
        }
    }
}
