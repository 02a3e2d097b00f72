package dev.coracle.race.microraft;

import dev.coracle.race.Place;
import io.microraft.store.sqlite.RaftSqliteStore;
import java.io.IOException;

/** A MicroRaft node with MicroRaft's own SQLite store. */
public final class SqliteNode extends MicroRaftNode {
    /** Starts the node. */
    public SqliteNode(Place place) throws IOException {
        super(place, file -> RaftSqliteStore.create(file.toFile(), Fields.MODELS, new StoreFormat()));
    }
}
