package dev.coracle.internal.checkpoint;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The files at which a stream has failed. A snapshot that lists one opens only if the file now proves sound. So the node takes
 * a new checkpoint, and transfers and backups fail before their first byte. Thread-safe.
 */
final class SuspectFiles {
    private final Set<FileList.File> files = ConcurrentHashMap.newKeySet();
    private volatile Runnable listener = () -> {};

    /** Sets what runs whenever reading a file has failed. It must not block. */
    void onFailure(Runnable action) {
        listener = action;
    }

    void add(FileList.File file) {
        files.add(file);
        listener.run();
    }

    List<FileList.File> in(Checkpoint checkpoint) {
        return checkpoint.list().files().stream().filter(files::contains).toList();
    }

    /** Reads a file again, and forgets it if it is sound. */
    void recheck(Checkpoint checkpoint, FileList.File file) throws IOException, Checkpoint.DamagedException {
        checkpoint.check(file, true);
        files.remove(file);
    }

    void requireNone(Checkpoint checkpoint) throws IOException, Checkpoint.DamagedException {
        try {
            for (FileList.File file : in(checkpoint)) {
                recheck(checkpoint, file);
            }
        } catch (IOException | Checkpoint.DamagedException e) {
            listener.run();
            throw e;
        }
    }
}
