package dev.coracle.internal.inspect;

import dev.coracle.codec.Dialect;
import dev.coracle.codec.EtcdConfChangeCodec;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.directory.StoredHost;
import dev.coracle.internal.directory.StoredMembers;
import dev.coracle.internal.raftify.RaftifyFormat;
import dev.coracle.internal.state.LogFormat;
import dev.coracle.internal.state.NativeFormat;
import dev.coracle.node.StorageException;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfState;
import dev.coracle.wal.shared.LogContents;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A log and its surroundings.
 *
 * @param file null in a directory of somebody else
 * @param host null unless the directory is a host's
 * @param group null unless it is one of that host's groups
 */
public record FoundLog(
        LogContents log,
        @Nullable ClusterFile file,
        String kind,
        @Nullable StoredHost host,
        @Nullable String group) {
    /** Null in a directory of somebody else. */
    @Nullable
    LogFormat format() {
        return file == null ? null : file.dialect() == Dialect.RAFT_RS ? new RaftifyFormat(0) : NativeFormat.INSTANCE;
    }

    /** How configuration changes are written there: as etcd does it, unless a directory of ours says something else. */
    ConfChangeCodec changes() {
        LogFormat format = format();
        return format == null ? EtcdConfChangeCodec.INSTANCE : format.changes();
    }

    ConfState members(Consumer<String> notes) throws StorageException, IOException {
        LogFormat format = format();
        ConfState initial =
                file == null || format == null ? ConfState.EMPTY : format.initialConfiguration(file.firstMembers());
        return StoredMembers.at(log, initial, changes(), notes);
    }
}
