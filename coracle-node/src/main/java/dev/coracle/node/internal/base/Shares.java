package dev.coracle.node.internal.base;

import dev.coracle.node.transport.ByteBudget;
import java.util.concurrent.atomic.AtomicBoolean;

/** One node's shares of the {@link Budgets}. They are unlimited if the node shares nothing. Thread-safe. */
public final class Shares {
    public final ByteBudget.Share requests;
    public final ByteBudget.Share incoming;
    public final ByteBudget.Share proposed;
    public final ByteBudget.Share uncommitted;
    public final ByteBudget.Share cache;
    public final ByteBudget.Share applying;
    public final ByteBudget.Share catchUp;

    private final AtomicBoolean woken = new AtomicBoolean();

    /**
     * Opens this node's share of each budget. {@code wakeLoop} runs when capacity has been reserved for a share that
     * was waiting for it.
     */
    public Shares(NodeSettings settings, Runnable wakeLoop) {
        Budgets budgets = settings.budgets;
        if (budgets == null) {
            requests = incoming = proposed = uncommitted = cache = applying = catchUp = ByteBudget.Share.UNLIMITED;
            return;
        }
        Runnable wake = () -> {
            woken.set(true);
            wakeLoop.run();
        };
        // A state machine that hangs keeps its requests and committed entries, and a group without a majority keeps
        // its uncommitted ones. So those budgets need room for many large items. The disk, the followers or a timeout
        // always empty the other budgets.
        uncommitted = budgets.uncommitted().open(settings.largestEntryBytes());
        requests = budgets.requests().open(settings.largestEntryBytes());
        applying = budgets.applying().open(settings.largestEntryBytes(), wake);
        incoming = budgets.incoming().open(0);
        proposed = budgets.proposed().open(0, wake);
        cache = budgets.cache().open(0);
        catchUp = budgets.catchUp().open(0, wake);
    }

    /** Tells whether the node shares its memory with others. */
    public boolean areLimited() {
        return cache.isLimited();
    }

    /** Checks whether capacity has been reserved for any share since the last call. */
    public boolean takeWoken() {
        return woken.get() && woken.getAndSet(false);
    }

    /** Releases the reserved capacity that the node did not use. */
    public void releaseReserved() {
        proposed.releaseReserved();
        applying.releaseReserved();
        catchUp.releaseReserved();
    }

    /** Permanently releases all capacity that the node holds. */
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
