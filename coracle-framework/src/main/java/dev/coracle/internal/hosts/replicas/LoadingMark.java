package dev.coracle.internal.hosts.replicas;

import dev.coracle.node.Disk;
import java.io.IOException;
import java.nio.file.Path;

/** The empty file {@code loading} in the directory of an arriving replica whose state has not yet fitted into the heap. Older versions ignore it. */
record LoadingMark(Disk disk, Path directory) {
    private static final String NAME = "loading";

    boolean exists() {
        try {
            return disk.exists(directory.resolve(NAME));
        } catch (IOException e) {
            // The replica's start reports a directory that cannot be read.
            return false;
        }
    }

    /** Not synced, since a full heap ends only the process. */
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
