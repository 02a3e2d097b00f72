package dev.coracle.wal.internal;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import dev.coracle.raft.HardState;
import java.io.IOException;

/**
 * The codec for the data of a hard state record in the write-ahead log. The checksum does not cover a record's type, so
 * a log entry with a corrupt type could be read as a hard state. To detect that, this codec rejects unknown fields and
 * term 0.
 */
public final class StateRecordCodec extends ProtobufCodec<HardState> {
    public static final StateRecordCodec INSTANCE = new StateRecordCodec();

    private StateRecordCodec() {
        super(Presence.EXPLICIT);
    }

    @Override
    protected void write(HardState state, ProtobufWriter out) throws IOException {
        out.uint64(1, state.term());
        out.uint64(2, state.vote());
        out.uint64(3, state.commit());
    }

    @Override
    protected HardState read(ProtobufReader in) throws CodecException {
        long term = 0;
        long vote = 0;
        long commit = 0;
        for (int number = in.next(); number != 0; number = in.next()) {
            switch (number) {
                case 1 -> term = in.counter("HardState.term");
                case 2 -> vote = in.uint64("HardState.vote");
                case 3 -> commit = in.counter("HardState.commit");
                default -> throw in.malformed("HardState", "it has no field " + number);
            }
        }
        if (term == 0) {
            throw in.malformed("HardState.term", "0 is not a valid stored term");
        }
        return new HardState(term, vote, commit);
    }
}
