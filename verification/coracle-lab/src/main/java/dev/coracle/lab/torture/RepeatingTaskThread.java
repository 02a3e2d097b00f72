package dev.coracle.lab.torture;

import java.util.concurrent.CompletableFuture;

/** A thread that repeats a step until the thread is stopped or the step fails. */
final class RepeatingTaskThread {
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private volatile boolean stopped;

    /** The action that the thread repeats. */
    @FunctionalInterface
    interface Step {
        void run() throws InterruptedException;
    }

    private RepeatingTaskThread() {}

    static RepeatingTaskThread start(String name, Step step) {
        RepeatingTaskThread repeated = new RepeatingTaskThread();
        Thread thread = new Thread(() -> repeated.repeat(step), name);
        thread.setDaemon(true);
        thread.start();
        return repeated;
    }

    private void repeat(Step step) {
        try {
            while (!stopped) {
                step.run();
            }
            ended.complete(true);
        } catch (InterruptedException | RuntimeException | Error e) {
            ended.completeExceptionally(e);
        }
    }

    /** Returns a future that completes after the last step, exceptionally if that step failed. */
    CompletableFuture<?> ended() {
        return ended;
    }

    /** Stops the thread after its current step. */
    void stop() {
        stopped = true;
    }
}
