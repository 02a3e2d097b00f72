package dev.coracle.transport.tcp.internal.wire;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import dev.coracle.raft.Message;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The codec for a frame between two multi-group hosts, which contains message batches of many Raft groups. A frame may
 * contain several batches of the same group, and their order is preserved.
 */
public final class MultiGroupBatchCodec extends ProtobufCodec<List<Batch>> {
    /** An upper bound on the encoded size of a batch, excluding the size of its contents. */
    public static final int BATCH_OVERHEAD_BYTES = 40;

    private final ProtobufCodec<Batch> codec;
    private final int maxMessages;

    /**
     * Creates a codec.
     *
     * @param maxMessages the maximum number of items in a frame. Each Raft message, each note (auxiliary data sent
     *     along with the messages) and each empty batch counts as one item
     */
    public MultiGroupBatchCodec(ProtobufCodec<Message> messages, int maxMessages) {
        super(Presence.IMPLICIT);
        this.codec = new Batch.Format(messages, maxMessages);
        this.maxMessages = maxMessages;
    }

    @Override
    protected void write(List<Batch> batches, ProtobufWriter out) throws IOException {
        for (int i = 0; i < batches.size(); i++) {
            out.message(1, codec, batches.get(i));
        }
    }

    @Override
    protected List<Batch> read(ProtobufReader in) throws CodecException {
        List<Batch> batches = new ArrayList<>();
        long count = 0;
        for (int number = in.next(); number != 0; number = in.next()) {
            if (number != 1) {
                in.skip();
                continue;
            }
            Batch batch = in.message(codec, "Batches.batch");
            count += Math.max(1, batch.messages().size() + batch.notes().size());
            if (count > maxMessages) {
                throw in.malformed("Batches.batch", "more than " + maxMessages + " messages in one frame");
            }
            batches.add(batch);
        }
        return batches;
    }
}
