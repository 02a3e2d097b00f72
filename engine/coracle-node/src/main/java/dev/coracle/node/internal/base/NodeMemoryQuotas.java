package dev.coracle.node.internal.base;

import dev.coracle.node.transport.ByteBudget;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * One node's shares of the process-wide memory limits ({@link SharedMemoryBudgets}). For a standalone node, every share
 * is unlimited. This class is thread-safe.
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
        // Make the next three memory budgets large enough for many entries of the maximum size. A Raft group that hangs
        // or loses its quorum can hold memory from these budgets indefinitely. Memory from the other budgets is always
        // released eventually.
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
     * Releases unused memory reservations. The shared budgets make such a reservation when memory that this node was
     * waiting for becomes free.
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
