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
 * The Raft messages of one group in one frame.
 *
 * @param notes auxiliary data that nodes exchange along with Raft messages; older releases ignore it
 * @param noteSender the ID of the member that sends the notes, if the batch travels between multi-group hosts;
 *     otherwise 0, because the handshake identifies the sender
 * @param noteReceiver the ID of the member that the notes are for, if the batch travels between multi-group hosts;
 *     otherwise 0
 */
public record Batch(long group, List<Message> messages, List<byte[]> notes, long noteSender, long noteReceiver) {
    /**
     * Creates a batch that names no sender or receiver for its notes (auxiliary data). Only multi-group hosts need
     * those IDs.
     */
    public Batch(long group, List<Message> messages, List<byte[]> notes) {
        this(group, messages, notes, 0, 0);
    }

    /**
     * An upper bound on encoding overhead, in bytes. It applies both to wrapping Raft messages in a batch, and to
     * wrapping a single log entry in a Raft message.
     */
    public static final int OVERHEAD_BYTES = 1024;

    /** An upper bound for the tag and the length that precede each message in a batch. */
    public static final int MESSAGE_OVERHEAD_BYTES = 6;

    /**
     * The codec for batches. It encodes their Raft messages with the given message codec, which determines the wire
     * format (dialect).
     */
    public static final class Format extends ProtobufCodec<Batch> {
        private final ProtobufCodec<Message> codec;
        private final int maxMessages;

        public Format(ProtobufCodec<Message> codec, int maxMessages) {
            super(Presence.IMPLICIT);
            this.codec = codec;
            this.maxMessages = maxMessages;
        }

        @Override
        protected void write(Batch batch, ProtobufWriter out) throws IOException {
            out.uint64(1, batch.group);
            for (Message message : batch.messages) {
                out.message(2, codec, message);
            }
            for (byte[] note : batch.notes) {
                out.bytes(3, note);
            }
            out.uint64(4, batch.noteSender);
            out.uint64(5, batch.noteReceiver);
        }

        @Override
        protected Batch read(ProtobufReader in) throws CodecException {
            long group = 0;
            long noteSender = 0;
            long noteReceiver = 0;
            List<Message> messages = new ArrayList<>();
            List<byte[]> notes = new ArrayList<>();
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> group = in.uint64("Batch.group");
                    case 2 -> {
                        if (messages.size() == maxMessages) {
                            throw in.malformed("Batch.messages", "more than " + maxMessages + " messages");
                        }
                        messages.add(in.message(codec, "Batch.messages"));
                    }
                    case 3 -> {
                        if (notes.size() == maxMessages) {
                            throw in.malformed("Batch.notes", "more than " + maxMessages + " notes");
                        }
                        notes.add(in.bytes("Batch.notes"));
                    }
                    case 4 -> noteSender = in.uint64("Batch.note_sender");
                    case 5 -> noteReceiver = in.uint64("Batch.note_receiver");
                    default -> in.skip();
                }
            }
            return new Batch(group, messages, notes, noteSender, noteReceiver);
        }
    }
}
