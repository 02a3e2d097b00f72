package dev.coracle.race.microraft;

import dev.coracle.race.Place;
import java.io.IOException;

/** A MicroRaft node with a minimal write-only file store, from which it could not recover. */
public final class FileNode extends MicroRaftNode {
    /** Starts the node. */
    public FileNode(Place place) throws IOException {
        super(place, FileStore::new);
    }
}
