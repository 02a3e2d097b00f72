package dev.coracle.wal.internal;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;

/**
 * The codec for the data of a snapshot record in the write-ahead log, which is etcd's {@code walpb.Snapshot} message.
 * The record contains the snapshot's index, term and cluster configuration. The configuration is absent in the initial
 * snapshot record of a new log, and in all records written by etcd 3.4.
 */
public final class SnapshotRecordCodec extends ProtobufCodec<SnapshotMetadata> {
    public static final SnapshotRecordCodec INSTANCE = new SnapshotRecordCodec();

    private SnapshotRecordCodec() {
        super(Presence.EXPLICIT);
    }

    @Override
    protected void write(SnapshotMetadata snapshot, ProtobufWriter out) throws IOException {
        out.uint64(1, snapshot.index());
        out.uint64(2, snapshot.term());
        if (snapshot.index() != 0) {
            out.message(3, EtcdCodec.INSTANCE.confStates(), snapshot.confState());
        }
    }

    @Override
    protected SnapshotMetadata read(ProtobufReader in) throws CodecException {
        long index = 0;
        long term = 0;
        ConfState confState = ConfState.EMPTY;
        for (int number = in.next(); number != 0; number = in.next()) {
            switch (number) {
                case 1 -> index = in.counter("Snapshot.index");
                case 2 -> term = in.counter("Snapshot.term");
                case 3 -> confState = in.message(EtcdCodec.INSTANCE.confStates(), "Snapshot.conf_state");
                default -> in.skip();
            }
        }
        return new SnapshotMetadata(index, term, confState);
    }
}
