package dev.coracle.race.microraft;

import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RaftStore;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * A minimal durable store that appends everything to one file, with one fdatasync per flush. The file is never read or
 * truncated.
 */
final class AppendOnlyFileStore implements RaftStore {
    private static final int BUFFER_BYTES = 1 << 20;

    private final FileChannel file;
    private final DataOutputStream out;
    private boolean dirty;

    /** Creates a store that writes to a new file at the given path. */
    AppendOnlyFileStore(Path path) throws IOException {
        file = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        out = new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file), BUFFER_BYTES));
    }

    private void begin(char type) throws IOException {
        out.writeByte(type);
        dirty = true;
    }

    @Override
    public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState state) throws IOException {
        begin('N');
        MicroRaftFieldCodec.write(state.getLocalEndpoint(), out);
        out.writeBoolean(state.isVoting());
        flush();
    }

    @Override
    public void persistAndFlushInitialGroupMembers(RaftGroupMembersView members) throws IOException {
        begin('M');
        MicroRaftFieldCodec.write(members, out);
        flush();
    }

    @Override
    public void persistAndFlushTerm(RaftTermPersistentState state) throws IOException {
        begin('T');
        out.writeInt(state.getTerm());
        out.writeBoolean(state.getVotedFor() != null);
        if (state.getVotedFor() != null) {
            MicroRaftFieldCodec.write(state.getVotedFor(), out);
        }
        flush();
    }

    @Override
    public void persistLogEntries(List<LogEntry> entries) throws IOException {
        for (LogEntry entry : entries) {
            begin('E');
            MicroRaftFieldCodec.write(entry, out);
        }
    }

    @Override
    public void persistSnapshotChunk(SnapshotChunk chunk) throws IOException {
        begin('S');
        MicroRaftFieldCodec.write(chunk, out);
    }

    @Override
    public void truncateLogEntriesFrom(long index) throws IOException {
        begin('F');
        out.writeLong(index);
    }

    @Override
    public void truncateLogEntriesUntil(long index) throws IOException {
        begin('U');
        out.writeLong(index);
    }

    @Override
    public void deleteSnapshotChunks(long index, int count) throws IOException {
        begin('D');
        out.writeLong(index);
    }

    @Override
    public void flush() throws IOException {
        if (dirty) {
            out.flush();
            file.force(false);
            dirty = false;
        }
    }
}
