package dev.coracle.internal.checkpoint;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Syncs the complete files of a checkpoint on another thread, so that the disk works while further files arrive. */
final class EarlySync {
    /** The most that may wait for a sync, so that the syncs at the end of a transfer do not grow with the state. */
    static final long MOST_BYTES = 64 << 20;

    static final int MOST_FILES = 64;

    private final FileTree tree;
    private final List<FileList.File> files;
    private final Executor worker;

    /** At most one task is queued. It syncs one file, so other work of its thread gets turns. */
    private final AtomicBoolean scheduled = new AtomicBoolean();

    /** The number of files that may be synced. */
    private volatile int complete;

    /** Where each file begins in the stream, and where the last one ends. */
    private final long[] offsets;

    /** Where the stream was when its writer last synced a partial file. */
    private long caughtUpAt;

    /** Written while synchronized, like {@link #failure}. */
    private volatile int synced;

    /** Kept, because a second sync of the file could succeed without the lost pages. */
    private @Nullable IOException failure;

    EarlySync(FileTree tree, FileList list, Executor worker) {
        this.tree = tree;
        this.files = list.files();
        this.worker = worker;
        offsets = new long[files.size() + 1];
        for (int i = 0; i < files.size(); i++) {
            offsets[i + 1] = offsets[i] + files.get(i).size();
        }
    }

    /** Notes how many files are complete. Does not wait. */
    void advanceTo(int count) {
        if (count > complete) {
            complete = count;
            schedule();
        }
    }

    /** Syncs on the writer's thread if too much waits. That slows the transfer down to the speed of the disk. */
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

    /** Begins no further sync. */
    void cancel() {
        complete = 0;
    }
}
