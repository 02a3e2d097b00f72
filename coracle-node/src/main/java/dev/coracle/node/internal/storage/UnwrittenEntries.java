package dev.coracle.node.internal.storage;

import dev.coracle.node.internal.base.Shares;
import java.util.ArrayDeque;

/**
 * Counts proposed and received entries against the host's budgets until they are written. The Raft core holds them for
 * that long, even if their requests have timed out. Used only by the node's event loop.
 */
public final class UnwrittenEntries {
    /** Bytes that are released once this many writes have finished. */
    private record Charge(long writes, long proposed, long received) {}

    private final Shares shares;
    private final OutstandingWrites writes;
    private final ArrayDeque<Charge> charges = new ArrayDeque<>();

    // What the Raft core was given since the last charge.
    private long proposed;
    private long received;

    public UnwrittenEntries(Shares shares, OutstandingWrites writes) {
        this.shares = shares;
        this.writes = writes;
    }

    /** Takes room for a proposal, and returns whether there was any. If not, the loop runs again when there is. */
    public boolean tryPropose(long bytes) {
        boolean taken = shares.proposed.takeOrWait(bytes);
        proposed += taken ? bytes : 0;
        return taken;
    }

    /**
     * Assigns the new entries to the writes that are outstanding. Called after the Raft core's output was handled.
     *
     * @param receivedBytes bytes of the share for incoming messages, which this class releases from now on
     */
    public void endTurn(long receivedBytes) {
        received += receivedBytes;
        // Without room for writes, the core may still have entries that no write carries.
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
