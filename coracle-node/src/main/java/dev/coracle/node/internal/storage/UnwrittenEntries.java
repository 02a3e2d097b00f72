package dev.coracle.node.internal.storage;

import dev.coracle.node.internal.base.Shares;
import java.util.ArrayDeque;

/**
 * Charges proposed and received entries to the process-wide memory budgets until they are written to disk. They are
 * tracked separately from requests, because the Raft core keeps them in memory even after their requests have timed
 * out. Used only by the node's event loop.
 */
public final class UnwrittenEntries {
    /**
     * An amount of memory to release from the budgets later.
     *
     * @param writes the total number of finished disk writes at which the memory is released
     * @param proposed the size of the entries that were proposed on this node
     * @param received the size of the entries that were received from other nodes
     */
    private record Charge(long writes, long proposed, long received) {}

    private final Shares shares;
    private final OutstandingWrites writes;
    private final ArrayDeque<Charge> charges = new ArrayDeque<>();

    // The sizes of the proposed and the received entries that the Raft core has been given, but whose release has not
    // yet been tied to a disk write in "charges".
    private long proposed;
    private long received;

    public UnwrittenEntries(Shares shares, OutstandingWrites writes) {
        this.shares = shares;
        this.writes = writes;
    }

    /**
     * Tries to reserve budget for a proposal, and returns whether it succeeded. If not, the event loop is woken when
     * budget becomes available.
     */
    public boolean tryPropose(long bytes) {
        boolean taken = shares.proposed.takeOrWait(bytes);
        proposed += taken ? bytes : 0;
        return taken;
    }

    /**
     * Arranges for the memory of newly proposed and received entries to be returned to the budgets once all disk writes
     * that are now outstanding have finished. Call this after the Raft core's output has been handled.
     *
     * @param receivedBytes the size of the newly received entries. The queue of incoming messages has already charged
     *     this size to the budget, and this class now becomes responsible for releasing it
     */
    public void endTurn(long receivedBytes) {
        received += receivedBytes;
        // Do not schedule the release while the queue of disk writes is full. The Raft core may then hold entries that
        // it could not submit yet, so finishing the outstanding writes would not free them.
        if (proposed + received > 0 && shares.areLimited() && writes.hasRoom()) {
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
            shares.proposed.release(written.proposed());
            shares.incoming.release(written.received());
        }
    }
}
