package dev.coracle.node.internal.base;

import dev.coracle.node.transport.ByteBudget;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * One node's shares of the memory {@link SharedMemoryBudgets} that all nodes in the process draw on. For a standalone node, every
 * share is unlimited. This class is thread-safe.
 */
public final class NodeMemoryQuotas {
    public final ByteBudget.Share requests;
    public final ByteBudget.Share incoming;
    public final ByteBudget.Share proposed;
    public final ByteBudget.Share uncommitted;
    public final ByteBudget.Share cache;
    public final ByteBudget.Share applying;
    public final ByteBudget.Share catchUp;

    private final AtomicBoolean woken = new AtomicBoolean();

    /**
     * Creates this node's share of each process-wide memory budget. {@code wakeLoop} is called when memory that the
     * node was waiting for becomes available.
     */
    public NodeMemoryQuotas(NodeSettings settings, Runnable wakeLoop) {
        SharedMemoryBudgets budgets = settings.budgets;
        if (budgets == null) {
            requests = incoming = proposed = uncommitted = cache = applying = catchUp = ByteBudget.Share.UNLIMITED;
            return;
        }
        Runnable wake = () -> {
            woken.set(true);
            wakeLoop.run();
        };
        // Pass the maximum entry size to these three budgets, so that they have room for many such entries. A group can
        // hold their memory indefinitely if its state machine hangs or it has lost its quorum. Memory from the other
        // budgets is always released eventually.
        uncommitted = budgets.uncommitted().open(settings.largestEntryBytes());
        requests = budgets.requests().open(settings.largestEntryBytes());
        applying = budgets.applying().open(settings.largestEntryBytes(), wake);
        incoming = budgets.incoming().open(0);
        proposed = budgets.proposed().open(0, wake);
        cache = budgets.cache().open(0);
        catchUp = budgets.catchUp().open(0, wake);
    }

    /** Checks whether this node's memory is limited by budgets that it shares with other nodes. */
    public boolean areLimited() {
        return cache.isLimited();
    }

    /** Checks whether memory that this node was waiting for has become available since the last call. */
    public boolean takeWoken() {
        return woken.get() && woken.getAndSet(false);
    }

    /**
     * Releases any memory that the shared budgets reserved for this node while it was waiting, and that the node has
     * not used.
     */
    public void releaseReserved() {
        proposed.releaseReserved();
        applying.releaseReserved();
        catchUp.releaseReserved();
    }

    /** Returns all of this node's memory to the shared budgets. Called when the node stops. */
    public void close() {
        requests.close();
        incoming.close();
        proposed.close();
        uncommitted.close();
        cache.close();
        applying.close();
        catchUp.close();
    }
}
