package dev.coracle.node.internal.base;

/**
 * An agent that runs application code, which might never return. A closing node can abandon such an agent instead of
 * waiting for it.
 */
public abstract class ApplicationAgent extends NodeAgent {
    private volatile boolean abandoned;

    protected ApplicationAgent(String name, Lifecycle lifecycle) {
        super(name, lifecycle);
    }

    /**
     * Forbids the agent any further work. If the agent is changing the node's files, for which it holds its own
     * monitor, this waits for that change.
     */
    public final synchronized void abandon() {
        abandoned = true;
    }

    public final boolean isAbandoned() {
        return abandoned;
    }

    /** Throws if the agent was abandoned, because its files and its state machine may belong to another node by now. */
    protected final void requireNotAbandoned() {
        if (abandoned) {
            throw new IllegalStateException("the state machine returned after the node had stopped waiting for it");
        }
    }
}
