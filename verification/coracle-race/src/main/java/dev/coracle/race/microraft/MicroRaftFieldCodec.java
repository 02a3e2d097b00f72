package dev.coracle.race.microraft;

import io.microraft.RaftEndpoint;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.BaseLogEntry;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Serializes the fields that MicroRaft's messages and stores have in common. Every command and every snapshot is a byte
 * array.
 */
final class MicroRaftFieldCodec {
    static final RaftModelFactory MODELS = new DefaultRaftModelFactory();

    private MicroRaftFieldCodec() {}

    static byte[] bytes(long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }

    static long number(byte[] bytes) {
        return ByteBuffer.wrap(bytes).getLong();
    }

    static void write(RaftEndpoint endpoint, DataOutput out) throws IOException {
        out.writeByte(((MicroRaftEndpoint) endpoint).number());
    }

    static RaftEndpoint readEndpoint(DataInput in) throws IOException {
        return new MicroRaftEndpoint(in.readByte());
    }

    static void write(Collection<RaftEndpoint> endpoints, DataOutput out) throws IOException {
        out.writeByte(endpoints.size());
        for (RaftEndpoint endpoint : endpoints) {
            write(endpoint, out);
        }
    }

    static List<RaftEndpoint> readEndpoints(DataInput in) throws IOException {
        int count = in.readByte();
        List<RaftEndpoint> endpoints = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            endpoints.add(readEndpoint(in));
        }
        return endpoints;
    }

    static void write(RaftGroupMembersView members, DataOutput out) throws IOException {
        out.writeLong(members.getLogIndex());
        write(members.getMembers(), out);
        write(members.getVotingMembers(), out);
    }

    static RaftGroupMembersView readMembers(DataInput in) throws IOException {
        return MODELS.createRaftGroupMembersViewBuilder()
                .setLogIndex(in.readLong())
                .setMembers(readEndpoints(in))
                .setVotingMembers(readEndpoints(in))
                .build();
    }

    static void write(LogEntry entry, DataOutput out) throws IOException {
        writeBase(entry, out);
    }

    static LogEntry readEntry(DataInput in) throws IOException {
        return MODELS.createLogEntryBuilder()
                .setIndex(in.readLong())
                .setTerm(in.readInt())
                .setOperation(readOperation(in))
                .build();
    }

    static void write(SnapshotChunk chunk, DataOutput out) throws IOException {
        writeBase(chunk, out);
        out.writeInt(chunk.getSnapshotChunkIndex());
        out.writeInt(chunk.getSnapshotChunkCount());
        write(chunk.getGroupMembersView(), out);
    }

    static SnapshotChunk readChunk(DataInput in) throws IOException {
        return MODELS.createSnapshotChunkBuilder()
                .setIndex(in.readLong())
                .setTerm(in.readInt())
                .setOperation(readOperation(in))
                .setSnapshotChunkIndex(in.readInt())
                .setSnapshotChunkCount(in.readInt())
                .setGroupMembersView(readMembers(in))
                .build();
    }

    private static void writeBase(BaseLogEntry entry, DataOutput out) throws IOException {
        byte[] operation = (byte[]) entry.getOperation();
        out.writeLong(entry.getIndex());
        out.writeInt(entry.getTerm());
        out.writeInt(operation.length);
        out.write(operation);
    }

    private static byte[] readOperation(DataInput in) throws IOException {
        byte[] operation = new byte[in.readInt()];
        in.readFully(operation);
        return operation;
    }
}
