package dev.coracle.internal.hosts.replicas;

import dev.coracle.node.Disk;
import java.io.IOException;
import java.nio.file.Path;

/**
 * An empty marker file, {@code loading}, that exists while a moved replica loads its state. If it exists at startup,
 * the state may not have fit in the heap. Older versions ignore it.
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
