package dev.coracle.cli.torture;

import java.util.concurrent.CompletableFuture;

/** A thread that does something again and again, until it is stopped or that fails. */
final class Repeated {
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private volatile boolean stopped;

    /** What is repeated. */
    @FunctionalInterface
    interface Step {
        void run() throws InterruptedException;
    }

    private Repeated() {}

    static Repeated start(String name, Step step) {
        Repeated repeated = new Repeated();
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

    /** Completes when the last step has ended, with its failure if it had one. */
    CompletableFuture<?> ended() {
        return ended;
    }

    /** Begins no further step. */
    void stop() {
        stopped = true;
    }
}
