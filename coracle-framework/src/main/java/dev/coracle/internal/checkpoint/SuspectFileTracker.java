package dev.coracle.internal.checkpoint;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the checkpoint files for which a read or a check has failed. A snapshot that contains such a file can be
 * opened only if the file passes a new check. As a result, the node takes a new checkpoint, and transfers and backups
 * fail before sending any data. Thread-safe.
 */
final class SuspectFileTracker {
    private final Set<CheckpointFileList.File> files = ConcurrentHashMap.newKeySet();
    private volatile Runnable listener = () -> {};
    private volatile @Nullable String lastingFault;

    /**
     * Returns the reason why no checkpoint can be sent, as last determined by the {@link CorruptFileMonitor}, or null if there
     * is none. The cached reason avoids reading the file again.
     */
    @Nullable
    String lastingFault() {
        return lastingFault;
    }

    void setLastingFault(@Nullable String text) {
        lastingFault = text;
    }

    /** Sets the action to run whenever reading a file fails. The action must not block. */
    void onFailure(Runnable action) {
        listener = action;
    }

    void add(CheckpointFileList.File file) {
        files.add(file);
        listener.run();
    }

    List<CheckpointFileList.File> in(Checkpoint checkpoint) {
        return checkpoint.list().files().stream().filter(files::contains).toList();
    }

    /** Verifies a suspect file again, and clears the suspicion if the file is intact. */
    void recheck(Checkpoint checkpoint, CheckpointFileList.File file) throws IOException, Checkpoint.DamagedException {
        checkpoint.check(file, true);
        files.remove(file);
    }

    /**
     * Checks that all of a checkpoint's files exist with the right size, and verifies the checksums of the suspect
     * files.
     */
    void check(Checkpoint checkpoint) throws IOException, Checkpoint.DamagedException {
        for (CheckpointFileList.File file : checkpoint.list().files()) {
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
