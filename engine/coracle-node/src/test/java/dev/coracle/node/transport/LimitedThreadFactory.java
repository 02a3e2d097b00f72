package dev.coracle.node.transport;

import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;

/** Creates threads that fail to start beyond a limit, as they do in a container with a limit on processes. */
final class LimitedThreadFactory implements ThreadFactory {
    private final Semaphore starts;

    LimitedThreadFactory(int limit) {
        starts = new Semaphore(limit);
    }

    void allow(int more) {
        starts.release(more);
    }

    @Override
    public Thread newThread(Runnable task) {
        return new Thread(task) {
            @Override
            public synchronized void start() {
                if (!starts.tryAcquire()) {
                    throw new OutOfMemoryError("unable to create native thread");
                }
                super.start();
            }
        };
    }
}
