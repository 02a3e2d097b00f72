package dev.coracle.node.internal.storage;

import dev.coracle.node.internal.base.Shares;
import java.util.ArrayDeque;

/**
 * Counts proposed and received entries against the host's budgets until they are written. The Raft core holds them for
 * that long, even if their requests have timed out. Used only by the node's event loop.
 */
public final class UnwrittenEntries {
    /** The bytes to release once the total number of finished writes reaches {@code writes}. */
    private record Charge(long writes, long proposed, long received) {}

    private final Shares shares;
    private final OutstandingWrites writes;
    private final ArrayDeque<Charge> charges = new ArrayDeque<>();

    // The bytes of proposed and received entries that were passed to the Raft core and are not yet assigned to a write.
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
     * Assigns the new entries to the outstanding writes. Called after the Raft core's output has been handled.
     *
     * @param receivedBytes the bytes reserved in the budget for incoming messages, which this class must release from
     *     now on
     */
    public void endTurn(long receivedBytes) {
        received += receivedBytes;
        // While the write queue is full, the Raft core may still hold entries that belong to no write yet.
        if (proposed + received > 0 && shares.areLimited() && writes.hasRoom()) {
            charges.addLast(new Charge(writes.finished() + writes.count(), proposed, received));
            proposed = 0;
            received = 0;
            releaseWritten();
        }
    }

    /** Releases the entries whose writes have finished. */
    public void releaseWritten() {
        while (!charges.isEmpty() && charges.getFirst().writes() <= writes.finished()) {
            Charge written = charges.removeFirst();
            shares.proposed.release(written.proposed());
            shares.incoming.release(written.received());
        }
    }
}
