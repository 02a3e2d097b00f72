package dev.coracle.internal.checkpoint;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Syncs the complete files of a checkpoint on another thread, so that the disk works while further files arrive. */
final class EarlySync {
    private final FileTree tree;
    private final List<FileList.File> files;
    private final Executor worker;

    /** At most one task is queued. It syncs one file, so other work of its thread gets turns. */
    private final AtomicBoolean scheduled = new AtomicBoolean();

    /** The number of files that may be synced. */
    private volatile int complete;

    /** Guarded by this, like {@link #failure}. */
    private int synced;

    /** Kept, because a second sync of the file could succeed without the lost pages. */
    private @Nullable IOException failure;

    EarlySync(FileTree tree, FileList list, Executor worker) {
        this.tree = tree;
        this.files = list.files();
        this.worker = worker;
    }

    /** Notes how many files are complete. Does not wait. */
    void advanceTo(int count) {
        if (count > complete) {
            complete = count;
            schedule();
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
            synced++;
        } catch (IOException e) {
            failure = e;
        }
        return true;
    }

    /** Syncs the remaining files, all of which must be complete. */
    synchronized void finish() throws IOException {
        complete = files.size();
        while (failure == null && synced < complete) {
            maybeSyncNext();
        }
        if (failure != null) {
            throw failure;
        }
    }

    /** Begins no further sync. */
    void cancel() {
        complete = 0;
    }
}
