package dev.coracle.node.internal.base;

import dev.coracle.node.Agent;
import dev.coracle.node.StorageException;

/**
 * The base class of a node's workers, such as its event loop and its log writer. Any exception from a worker stops the
 * node. Once the node has stopped, the workers do only cleanup work.
 */
public abstract class AbstractNodeWorker implements Agent {
    private final String name;
    protected final NodeLifecycle lifecycle;
    private volatile Runnable wakeUp = () -> {};

    protected AbstractNodeWorker(String name, NodeLifecycle lifecycle) {
        this.name = name;
        this.lifecycle = lifecycle;
    }

    /** Does one round of work while the node is running, and returns the amount of work done. */
    protected abstract int turn(long nowNanos) throws StorageException;

    /**
     * Does one round of cleanup, and returns the amount of work done. Once the node has stopped, this method is called
     * repeatedly instead of {@link #turn}.
     */
    protected int afterStop() {
        return 0;
    }

    @Override
    public final int doWork(long nowNanos) {
        int failures = 0;
        if (!lifecycle.hasStopped()) {
            try {
                return turn(nowNanos);
            } catch (Throwable cause) {
                // After any exception this worker's state may be inconsistent, so the node must stop.
                lifecycle.fail(cause);
                failures = 1;
            }
        }
        try {
            lifecycle.notifyListener();
            return afterStop() + failures;
        } catch (OutOfMemoryError e) {
            // The cleanup ran out of memory. The next call of doWork retries it, and may succeed because the stopped
            // node is freeing memory.
            return 0;
        }
    }

    @Override
    public final String name() {
        return name;
    }

    @Override
    public void onWork(Runnable newWakeUp) {
        wakeUp = newWakeUp;
    }

    /** Tells the thread that runs this worker that there is new work. Any thread may call this. */
    public final void wake() {
        wakeUp.run();
    }
}
