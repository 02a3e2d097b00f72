package dev.coracle.node.internal.base;

/**
 * A worker that calls application code, which might never return. When the node is closed, it can abandon such a worker
 * instead of waiting for it.
 */
public abstract class ApplicationCodeWorker extends AbstractNodeWorker {
    private volatile boolean abandoned;

    protected ApplicationCodeWorker(String name, NodeLifecycle lifecycle) {
        super(name, lifecycle);
    }

    /**
     * Marks this worker as abandoned, so that it does no further work. If the worker is currently modifying the node's
     * files, this call waits until it has finished, because both synchronize on this object.
     */
    public final synchronized void abandon() {
        abandoned = true;
    }

    public final boolean isAbandoned() {
        return abandoned;
    }

    /**
     * Throws an exception if the node was closed without waiting for this worker. The worker must not continue in that
     * case, because a new node may already be using the same files and state machine.
     */
    protected final void requireNotAbandoned() {
        if (abandoned) {
            throw new IllegalStateException("the state machine returned after the node had stopped waiting for it");
        }
    }
}
