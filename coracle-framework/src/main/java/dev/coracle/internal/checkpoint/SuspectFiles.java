package dev.coracle.internal.checkpoint;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The files at which a stream or a check has failed. A snapshot that lists one opens only if the file now proves sound. So the
 * node takes a new checkpoint, and transfers and backups fail before their first byte. Thread-safe.
 */
final class SuspectFiles {
    private final Set<FileList.File> files = ConcurrentHashMap.newKeySet();
    private volatile Runnable listener = () -> {};
    private volatile @Nullable String lastingFault;

    /** Why no checkpoint can be sent, as the {@link DamageWatch} last found; null if one may. Spares reading a file again. */
    @Nullable
    String lastingFault() {
        return lastingFault;
    }

    void setLastingFault(@Nullable String text) {
        lastingFault = text;
    }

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

    /** Checks the names and sizes of all files, and reads the suspect ones. */
    void check(Checkpoint checkpoint) throws IOException, Checkpoint.DamagedException {
        for (FileList.File file : checkpoint.list().files()) {
            try {
                if (files.contains(file)) {
                    recheck(checkpoint, file);
                } else {
                    checkpoint.check(file, false);
                }
            } catch (IOException | Checkpoint.DamagedException e) {
                add(file);
                throw e;
            }
        }
    }
}
