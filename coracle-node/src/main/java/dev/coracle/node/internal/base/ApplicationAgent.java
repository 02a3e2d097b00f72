package dev.coracle.node.internal.base;

/** An agent that runs application code, which may never return. A node that closes can stop waiting for it. */
public abstract class ApplicationAgent extends NodeAgent {
    private volatile boolean abandoned;

    protected ApplicationAgent(String name, Lifecycle lifecycle) {
        super(name, lifecycle);
    }

    /** Forbids further steps. Waits for a step that holds this agent's monitor because it changes the node's files. */
    public final synchronized void abandon() {
        abandoned = true;
    }

    public final boolean isAbandoned() {
        return abandoned;
    }

    /** Ends the turn of an abandoned agent: files and state machine may have another owner by now. */
    protected final void requireNotAbandoned() {
        if (abandoned) {
            throw new IllegalStateException("the state machine returned after the node had stopped waiting for it");
        }
    }
}
