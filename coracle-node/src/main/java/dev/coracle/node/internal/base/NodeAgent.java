package dev.coracle.node.internal.base;

import dev.coracle.node.Agent;
import dev.coracle.node.StorageException;

/** What the node's agents have in common: after a stop none works, and whatever one throws stops the node. */
public abstract class NodeAgent implements Agent {
    private final String name;
    protected final Lifecycle lifecycle;
    private volatile Runnable wakeUp = () -> {};

    protected NodeAgent(String name, Lifecycle lifecycle) {
        this.name = name;
        this.lifecycle = lifecycle;
    }

    /** One turn of a working node. */
    protected abstract int turn(long nowNanos) throws StorageException;

    /** What is left to be done once the node has stopped; called again and again. */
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
                // Whatever it was, this agent's state cannot be trusted any more.
                lifecycle.fail(cause);
                failures = 1;
            }
        }
        try {
            lifecycle.notifyListener();
            return afterStop() + failures;
        } catch (OutOfMemoryError e) {
            // The next turn goes on where this one ended: memory comes back with what the stopped node lets go of.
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

    /** Tells whoever runs this agent that there is work. Any thread may call. */
    public final void wake() {
        wakeUp.run();
    }
}
