package dev.coracle.store.internal.client;

import java.util.ArrayDeque;
import java.util.concurrent.Executor;

/**
 * Runs the steps of watches on a limited number of the callback threads, so that listeners that block leave threads for the
 * requests that they may be waiting for. Its queue has at most one step of each watch.
 */
final class ListenerExecutor implements Executor {
    static final int MAX_THREADS = 64;

    private final Executor callbacks;
    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
    private int running;

    ListenerExecutor(Executor callbacks) {
        this.callbacks = callbacks;
    }

    @Override
    public synchronized void execute(Runnable step) {
        if (running == MAX_THREADS) {
            waiting.add(step);
        } else {
            running++;
            start(step);
        }
    }

    private void start(Runnable step) {
        callbacks.execute(() -> {
            try {
                step.run();
            } finally {
                startNext();
            }
        });
    }

    private synchronized void startNext() {
        Runnable next = waiting.poll();
        if (next == null) {
            running--;
        } else {
            start(next);
        }
    }
}
