package dev.coracle.internal.hosts.replicas;

import dev.coracle.node.Disk;
import java.io.IOException;
import java.nio.file.Path;

/**
 * An empty marker file named {@code loading}, which exists while a replica that was moved to this host loads its state.
 * If the file exists at startup, the previous process ended during the load, possibly because the state did not fit in
 * the heap. Older Coracle versions ignore the file.
 */
record ReplicaLoadingMarkerFile(Disk disk, Path directory) {
    private static final String NAME = "loading";

    boolean exists() {
        try {
            return disk.exists(directory.resolve(NAME));
        } catch (IOException e) {
            // Ignore the error here. Starting the replica reports an unreadable directory.
            return false;
        }
    }

    /** Creates the file. It is not synced, since a full heap crashes only the process and not the machine. */
    void set() throws IOException {
        disk.createDurably(directory);
        disk.open(directory.resolve(NAME), Disk.Mode.CREATE_OR_TRUNCATE).close();
    }

    void clear() throws IOException {
        if (disk.exists(directory.resolve(NAME))) {
            disk.delete(directory.resolve(NAME));
            disk.syncDirectory(directory);
        }
    }
}
