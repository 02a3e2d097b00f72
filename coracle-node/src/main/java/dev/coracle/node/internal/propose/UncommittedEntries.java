package dev.coracle.node.internal.propose;

import dev.coracle.node.internal.storage.OutstandingWrites;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.node.transport.ByteBudget;
import dev.coracle.raft.Proposal;
import dev.coracle.raft.ProposalOutcome;
import java.util.ArrayDeque;

/**
 * Counts a leader's commands against the host's budget until they are committed or replaced. The shared log keeps them on
 * the heap for that long, even if their requests have timed out. Used only by the node's event loop.
 */
public final class UncommittedEntries {
    /** The bytes of a batch that ends at {@code lastIndex}. */
    private record Charge(long lastIndex, long bytes) {}

    private final ByteBudget.Share share;
    private final StoredLog log;
    private final OutstandingWrites writes;

    /** Invariant: the indexes ascend. */
    private final ArrayDeque<Charge> charges = new ArrayDeque<>();

    /** The bytes that were taken for the next batch. */
    private long batchBytes;

    public UncommittedEntries(ByteBudget.Share share, StoredLog log, OutstandingWrites writes) {
        this.share = share;
        this.log = log;
        this.writes = writes;
    }

    /** Takes room for a command of the next batch, and returns whether there was any. */
    boolean tryTake(long bytes) {
        boolean taken = share.tryTake(bytes);
        batchBytes += taken ? bytes : 0;
        return taken;
    }

    /** Keeps the room of a batch of {@code count} entries if the Raft core has appended it, and otherwise returns it. */
    void onProposed(Proposal proposal, int count) {
        if (share.isLimited() && proposal.outcome() == ProposalOutcome.APPENDED) {
            while (!charges.isEmpty() && charges.getLast().lastIndex() >= proposal.firstIndex()) {
                // Another leader has replaced these entries in the meantime.
                share.release(charges.removeLast().bytes());
            }
            charges.addLast(new Charge(proposal.firstIndex() + count - 1, batchBytes));
        } else {
            share.release(batchBytes);
        }
        batchBytes = 0;
    }

    /** Returns the room of committed and replaced entries. The Raft core must have handed over its entries if it could. */
    public void release(long commit) {
        // The commit index may never reach entries that another leader has replaced.
        while (!charges.isEmpty()
                && (charges.getFirst().lastIndex() <= commit || (writes.count() == 0 && log.lastIndex() <= commit))) {
            share.release(charges.removeFirst().bytes());
        }
    }
}
