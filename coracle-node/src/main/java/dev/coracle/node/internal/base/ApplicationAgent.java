package dev.coracle.node.internal.base;

/**
 * A worker that calls application code, which might never return. When the node is closed, it can abandon such a worker
 * instead of waiting for it.
 */
public abstract class ApplicationAgent extends NodeAgent {
    private volatile boolean abandoned;

    protected ApplicationAgent(String name, Lifecycle lifecycle) {
        super(name, lifecycle);
    }

    /**
     * Forbids this worker any further work. The worker changes the node's files only while it holds this object's
     * monitor, so this call waits for a change in progress.
     */
    public final synchronized void abandon() {
        abandoned = true;
    }

    public final boolean isAbandoned() {
        return abandoned;
    }

    /**
     * Throws if the node was closed without waiting for this worker. The files and the state machine may belong to
     * another node by now.
     */
    protected final void requireNotAbandoned() {
        if (abandoned) {
            throw new IllegalStateException("the state machine returned after the node had stopped waiting for it");
        }
    }
}
