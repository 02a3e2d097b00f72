package dev.coracle.store.internal.client;

import dev.coracle.node.text.LogText;
import java.util.LinkedList;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs watch listeners on a limited number of the callback threads, so that blocking listeners cannot starve the
 * application's other callbacks. The queue holds at most one task per watch.
 */
final class WatchListenerExecutor implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(StoreLogging.NAME);

    static final int MAX_THREADS = 64;

    private final Executor callbacks;

    /**
     * The tasks that are waiting for a thread. This is a linked list, because an {@code ArrayDeque} loses its content
     * if it runs out of memory while growing.
     */
    @SuppressWarnings("JdkObsolete")
    private final Queue<Runnable> waiting = new LinkedList<>();

    private int running;

    WatchListenerExecutor(Executor callbacks) {
        this.callbacks = callbacks;
    }

    @Override
    public synchronized void execute(Runnable step) {
        if (running == MAX_THREADS) {
            waiting.add(step);
        } else {
            start(step);
            running++;
        }
    }

    private void start(Runnable first) {
        // Keep this thread for the queued tasks too. Submitting each of them to the executor separately could fail if
        // memory runs out.
        callbacks.execute(() -> {
            for (Runnable step = first; step != null; step = next()) {
                try {
                    step.run();
                } catch (Throwable thrown) {
                    failed(thrown);
                }
            }
        });
    }

    private static void failed(Throwable thrown) {
        try {
            LOG.error("a step of a watch has failed", LogText.loggable(thrown));
        } catch (OutOfMemoryError unreported) {
            // Ignore the logging failure, so that the other watches keep running.
        }
    }

    private synchronized @Nullable Runnable next() {
        Runnable next = waiting.poll();
        if (next == null) {
            running--;
        }
        return next;
    }
}
