package dev.coracle.race.microraft;

import io.microraft.RaftEndpoint;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RaftStoreSerializer;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;

/** The serializers that MicroRaft's SQLite store requires. */
final class SqliteStoreSerializers implements RaftStoreSerializer {
    private interface Writer<T> {
        void write(T value, DataOutput out) throws IOException;
    }

    private interface Reader<T> {
        T read(DataInput in) throws IOException;
    }

    private record Format<T>(Writer<T> writer, Reader<T> reader) implements Serializer<T> {
        @Override
        public byte[] serialize(T value) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            try {
                writer.write(value, new DataOutputStream(bytes));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return bytes.toByteArray();
        }

        @Override
        public T deserialize(byte[] bytes) {
            try {
                return reader.read(new DataInputStream(new ByteArrayInputStream(bytes)));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    @Override
    public Serializer<RaftGroupMembersView> raftGroupMembersViewSerializer() {
        return new Format<>(MicroRaftFieldCodec::write, MicroRaftFieldCodec::readMembers);
    }

    @Override
    public Serializer<RaftEndpoint> raftEndpointSerializer() {
        return new Format<>(MicroRaftFieldCodec::write, MicroRaftFieldCodec::readEndpoint);
    }

    @Override
    public Serializer<LogEntry> logEntrySerializer() {
        return new Format<>(MicroRaftFieldCodec::write, MicroRaftFieldCodec::readEntry);
    }

    @Override
    public Serializer<SnapshotChunk> snapshotChunkSerializer() {
        return new Format<>(MicroRaftFieldCodec::write, MicroRaftFieldCodec::readChunk);
    }

    @Override
    public Serializer<RaftEndpointPersistentState> raftEndpointPersistentStateSerializer() {
        throw new UnsupportedOperationException("the SQLite store has columns for the fields of this state");
    }

    @Override
    public Serializer<RaftTermPersistentState> raftTermPersistentState() {
        throw new UnsupportedOperationException("the SQLite store has columns for the fields of this state");
    }
}
