package dev.coracle.internal.state.checkpoint;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Syncs the completed files of an incoming checkpoint on a background thread, so that the disk is busy while further
 * files arrive.
 */
final class BackgroundFileSyncer {
    /**
     * The maximum number of unsynced bytes. The limit keeps the final sync of a transfer from growing with the size of
     * the state.
     */
    static final long MOST_BYTES = 64 << 20;

    static final int MOST_FILES = 64;

    private final DirectoryTree tree;
    private final List<CheckpointFileList.File> files;
    private final Executor worker;

    /**
     * Whether a sync task is queued. Only one task is queued at a time, and each task syncs a single file, so that
     * other work on the worker thread is not starved.
     */
    private final AtomicBoolean scheduled = new AtomicBoolean();

    /** The number of files that have been received completely, and may be synced. */
    private volatile int complete;

    /**
     * The start offset of each file within the incoming checkpoint's byte stream. The last element is the end offset of
     * the last file.
     */
    private final long[] offsets;

    /** How many bytes of the checkpoint had been received when an incomplete file was last synced. */
    private long caughtUpAt;

    /** The number of files synced so far. Written only while holding the lock on {@code this}. */
    private volatile int synced;

    /** The first sync failure. It is remembered because a second sync could succeed even though pages were lost. */
    private @Nullable IOException failure;

    BackgroundFileSyncer(DirectoryTree tree, CheckpointFileList list, Executor worker) {
        this.tree = tree;
        this.files = list.files();
        this.worker = worker;
        offsets = new long[files.size() + 1];
        for (int i = 0; i < files.size(); i++) {
            offsets[i + 1] = offsets[i] + files.get(i).size();
        }
    }

    /** Records how many files are complete, and schedules their sync. Does not block. */
    void advanceTo(int count) {
        if (count > complete) {
            complete = count;
            schedule();
        }
    }

    /**
     * Syncs files on the calling thread until the amount of unsynced data is within the limit. This slows the
     * checkpoint transfer down to the speed of the disk.
     */
    void limitBacklog(long partialBytes) throws IOException {
        long position = offsets[complete] + partialBytes;
        while (complete - synced > MOST_FILES || position - Math.max(offsets[synced], caughtUpAt) > MOST_BYTES) {
            if (synced < complete) {
                syncNext();
            } else if (partialBytes > MOST_BYTES) {
                tree.sync(files.get(complete).name());
                caughtUpAt = position;
            }
        }
    }

    private void schedule() {
        if (scheduled.compareAndSet(false, true)) {
            worker.execute(() -> {
                scheduled.set(false);
                if (maybeSyncNext()) {
                    schedule();
                }
            });
        }
    }

    private synchronized boolean maybeSyncNext() {
        if (failure != null || synced >= complete) {
            return false;
        }
        try {
            tree.sync(files.get(synced).name());
            synced = synced + 1;
        } catch (IOException e) {
            failure = e;
        }
        return true;
    }

    /** Syncs the remaining files, all of which must be complete. */
    synchronized void finish() throws IOException {
        complete = files.size();
        while (synced < complete) {
            syncNext();
        }
    }

    private synchronized void syncNext() throws IOException {
        maybeSyncNext();
        if (failure != null) {
            throw failure;
        }
    }

    /** Prevents further syncs from starting. */
    void cancel() {
        complete = 0;
    }
}
