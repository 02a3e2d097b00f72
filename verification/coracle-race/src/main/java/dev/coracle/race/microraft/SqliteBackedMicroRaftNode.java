package dev.coracle.race.microraft;

import dev.coracle.race.BenchmarkNodeConfig;
import io.microraft.store.sqlite.RaftSqliteStore;
import java.io.IOException;

/** A MicroRaft node with MicroRaft's own SQLite store. */
public final class SqliteBackedMicroRaftNode extends MicroRaftNode {
    /** Starts the node. */
    public SqliteBackedMicroRaftNode(BenchmarkNodeConfig place) throws IOException {
        super(
                place,
                file -> RaftSqliteStore.create(
                        file.toFile(), MicroRaftFieldCodec.MODELS, new SqliteStoreSerializers()));
    }
}
