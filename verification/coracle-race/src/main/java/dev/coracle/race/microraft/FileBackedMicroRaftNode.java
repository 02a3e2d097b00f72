package dev.coracle.race.microraft;

import dev.coracle.race.BenchmarkNodeConfig;
import java.io.IOException;

/** A MicroRaft node with a minimal write-only file store, from which it could not recover. */
public final class FileBackedMicroRaftNode extends MicroRaftNode {
    /** Starts the node. */
    public FileBackedMicroRaftNode(BenchmarkNodeConfig place) throws IOException {
        super(place, AppendOnlyFileStore::new);
    }
}
