package dev.coracle.internal.inspect;

import dev.coracle.codec.Dialect;
import dev.coracle.codec.EtcdConfChangeCodec;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.hosts.directory.HostDirectoryReader;
import dev.coracle.internal.management.raftify.RaftifyLibraryLogFormat;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.MembershipLogReplayer;
import dev.coracle.internal.state.machine.CoracleLogFormat;
import dev.coracle.internal.state.machine.LogFormat;
import dev.coracle.node.StorageException;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfState;
import dev.coracle.wal.shared.ReadOnlyGroupLog;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A log that was found on disk, together with the metadata of its directory.
 *
 * @param file the cluster file, or null if the directory was not written by Coracle's framework
 * @param host the host's contents, or null if the directory does not belong to a host
 * @param group the name of the hosted group, or null if the log is not that of a hosted group
 * @param schema the schema with which the commands were written
 */
public record InspectedLog(
        ReadOnlyGroupLog log,
        @Nullable ClusterIdentityFile file,
        String kind,
        @Nullable HostDirectoryReader host,
        @Nullable String group,
        WriterSchema schema) {
    /** Returns the log's format, or null if the directory was not written by Coracle's framework. */
    @Nullable
    LogFormat format() {
        return file == null
                ? null
                : file.dialect() == Dialect.RAFT_RS ? new RaftifyLibraryLogFormat(0) : CoracleLogFormat.INSTANCE;
    }

    /**
     * Returns the codec for the log's configuration changes. This is etcd's codec unless the cluster file specifies
     * another format.
     */
    ConfChangeCodec changes() {
        LogFormat format = format();
        return format == null ? EtcdConfChangeCodec.INSTANCE : format.changes();
    }

    ConfState members(Consumer<String> notes) throws StorageException, IOException {
        LogFormat format = format();
        ConfState initial =
                file == null || format == null ? ConfState.EMPTY : format.initialConfiguration(file.firstMembers());
        return MembershipLogReplayer.at(log, initial, changes(), notes);
    }
}
