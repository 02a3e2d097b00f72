package dev.coracle.wal.shared;

import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs I/O-bound tasks in parallel. The calling thread runs tasks itself, and helper threads from an executor take any
 * that it has not started yet. All tasks therefore complete even if the executor is saturated.
 */
final class ParallelTasks {
    /** The maximum number of helper threads, each of which also needs a file descriptor. */
    static final int MAX_HELPERS = 15;

    private final Executor helpers;

    /** The tasks that have not started. Guarded by {@code this}, like the fields below. */
    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();

    private int running;

    /**
     * The number of helper tasks submitted to the executor that have not finished. Invariant: at most
     * {@link #MAX_HELPERS}.
     */
    private int called;

    /**
     * Whether a helper task has been submitted to the executor but has not started yet. The next helper is submitted
     * only after that one has started, so that helpers do not fill the executor's queue.
     */
    private boolean helperIsComing;

    private @Nullable Throwable thrown;

    ParallelTasks(Executor helpers) {
        this.helpers = helpers;
    }

    /**
     * Runs all tasks, and then rethrows an exception from one of them, if any failed. No task runs after this method
     * has ended.
     */
    void runAll(List<? extends Runnable> tasks) {
        try {
            synchronized (this) {
                waiting.addAll(tasks);
            }
            maybeCallHelper();
        } finally {
            runWaiting();
            awaitRunning();
        }
        rethrow();
    }

    /**
     * Asks the executor for another helper thread if at least two tasks are waiting. A single waiting task needs no
     * helper, because the calling thread is about to run it.
     */
    private void maybeCallHelper() {
        synchronized (this) {
            if (helperIsComing || called == MAX_HELPERS || waiting.size() < 2) {
                return;
            }
            helperIsComing = true;
            called++;
        }
        try {
            helpers.execute(this::help);
        } catch (RuntimeException | Error e) {
            synchronized (this) {
                helperIsComing = false;
                called--;
            }
            throw e;
        }
    }

    private void help() {
        synchronized (this) {
            helperIsComing = false;
        }
        try {
            maybeCallHelper();
            runWaiting();
        } finally {
            synchronized (this) {
                called--;
            }
        }
    }

    private void runWaiting() {
        for (Runnable task = take(); task != null; task = take()) {
            try {
                task.run();
                onEnded(null);
            } catch (RuntimeException | Error e) {
                onEnded(e);
            }
        }
    }

    private synchronized @Nullable Runnable take() {
        Runnable task = waiting.pollFirst();
        running += task == null ? 0 : 1;
        return task;
    }

    private synchronized void onEnded(@Nullable Throwable cause) {
        thrown = thrown == null ? cause : thrown;
        if (--running == 0) {
            notifyAll();
        }
    }

    /**
     * Waits uninterruptibly until no task is running, and preserves the interrupt flag. It uses {@code Object.wait},
     * which allocates nothing and so works even if the heap is full.
     */
    private synchronized void awaitRunning() {
        boolean interrupted = false;
        while (running > 0) {
            try {
                wait();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void rethrow() {
        Throwable cause = thrown;
        thrown = null;
        if (cause instanceof Error error) {
            throw error;
        } else if (cause instanceof RuntimeException exception) {
            throw exception;
        }
    }
}
