package dev.coracle.internal.state.checkpoint;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the checkpoint files that have failed a read or a checksum check, and so may be corrupt. Such a file is
 * checked again whenever a snapshot that contains it is opened. If it fails again, the transfer or backup fails before
 * sending any data, and the node takes a new checkpoint. Thread-safe.
 */
final class FailedCheckpointFileTracker {
    private final Set<CheckpointFileList.File> files = ConcurrentHashMap.newKeySet();
    private volatile Runnable listener = () -> {};
    private volatile @Nullable String lastingFault;

    /**
     * Returns a description of the corrupt or unreadable file that prevents this member from sending checkpoints, or
     * null if there is none. The description is cached from the last check by the {@link CorruptFileMonitor}.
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

    /**
     * Verifies a file that failed an earlier read or check. If the file is intact, it is no longer tracked as possibly
     * corrupt.
     */
    void recheck(Checkpoint checkpoint, CheckpointFileList.File file) throws IOException, Checkpoint.DamagedException {
        checkpoint.check(file, true);
        files.remove(file);
    }

    /**
     * Checks that all of a checkpoint's files exist and have the right size. Also verifies the checksum of each file
     * that has failed an earlier read or check.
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
