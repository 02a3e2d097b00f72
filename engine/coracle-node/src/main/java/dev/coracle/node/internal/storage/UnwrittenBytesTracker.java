package dev.coracle.node.internal.storage;

import dev.coracle.node.internal.base.NodeMemoryQuotas;
import java.util.ArrayDeque;

/**
 * Charges proposed and received entries to the process-wide memory budgets until they are written to disk. They are
 * tracked separately from requests, because the Raft core keeps them in memory even after their requests have timed
 * out. Used only by the node's event loop.
 */
public final class UnwrittenBytesTracker {
    /**
     * An amount of memory to release from the budgets later.
     *
     * @param writes the total number of finished disk writes at which the memory is released
     * @param proposed the size of the entries that were proposed on this node
     * @param received the size of the entries that were received from other nodes
     */
    private record Charge(long writes, long proposed, long received) {}

    private final NodeMemoryQuotas quotas;
    private final OutstandingWrites writes;
    private final ArrayDeque<Charge> charges = new ArrayDeque<>();

    // The sizes of the newly proposed and newly received entries. They count against the memory budgets, and endTurn()
    // has yet to schedule their release.
    private long proposed;
    private long received;

    public UnwrittenBytesTracker(NodeMemoryQuotas quotas, OutstandingWrites writes) {
        this.quotas = quotas;
        this.writes = writes;
    }

    /**
     * Tries to reserve budget for a proposal, and returns whether it succeeded. If not, the event loop is woken when
     * budget becomes available.
     */
    public boolean tryPropose(long bytes) {
        boolean taken = quotas.proposed.takeOrWait(bytes);
        proposed += taken ? bytes : 0;
        return taken;
    }

    /**
     * Schedules the release of newly proposed and received entries from the memory budgets. They are released when all
     * disk writes that are now outstanding have finished. Call this after handling the Raft core's output.
     *
     * @param receivedBytes the size of the newly received entries. The queue of incoming messages has already charged
     *     this size to the budget, and this class now becomes responsible for releasing it
     */
    public void endTurn(long receivedBytes) {
        received += receivedBytes;
        // Do not schedule the release of the entries' memory while the queue of disk writes is full. Some entries may
        // not have been submitted yet, so they would still be in memory after the outstanding writes finish.
        if (proposed + received > 0 && quotas.areLimited() && writes.hasRoom()) {
            charges.addLast(new Charge(writes.finished() + writes.count(), proposed, received));
            proposed = 0;
            received = 0;
            releaseWritten();
        }
    }

    /** Releases the memory budget of the entries whose disk writes have finished. */
    public void releaseWritten() {
        while (!charges.isEmpty() && charges.getFirst().writes() <= writes.finished()) {
            Charge written = charges.removeFirst();
            quotas.proposed.release(written.proposed());
            quotas.incoming.release(written.received());
        }
    }
}
