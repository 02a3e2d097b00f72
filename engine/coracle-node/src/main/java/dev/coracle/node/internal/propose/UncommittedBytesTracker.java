package dev.coracle.node.internal.propose;

import dev.coracle.node.internal.storage.OutstandingWrites;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.node.transport.ByteBudget;
import dev.coracle.raft.Entry;
import dev.coracle.raft.Proposal;
import dev.coracle.raft.ProposalOutcome;
import java.util.ArrayDeque;
import java.util.List;

/**
 * Charges a leader's uncommitted entries to the process-wide memory budget until they are committed or overwritten.
 * They are tracked separately from requests, because the shared log keeps them in memory even after their requests have
 * timed out. Entries from before a restart or from an earlier leader are charged too. Used only by the node's event
 * loop.
 */
public final class UncommittedBytesTracker {
    /** The bytes charged to the budget for the batch of entries that ends at {@code lastIndex}. */
    private record Charge(long lastIndex, long bytes) {}

    private static final int PAGE_BYTES = 1 << 20;

    private final ByteBudget.Share share;
    private final StoredLog log;
    private final OutstandingWrites writes;

    /** The batches of uncommitted entries that are charged to the memory budget, in ascending index order. */
    private final ArrayDeque<Charge> charges = new ArrayDeque<>();

    /** The bytes reserved in the memory budget for the next batch of proposals. */
    private long batchBytes;

    /** Whether the log may hold uncommitted entries that have not been charged to the budget. */
    private boolean inherits = true;

    public UncommittedBytesTracker(ByteBudget.Share share, StoredLog log, OutstandingWrites writes) {
        this.share = share;
        this.log = log;
        this.writes = writes;
    }

    /** Tries to reserve budget for a command of the next batch, and returns whether it succeeded. */
    boolean tryTake(long bytes) {
        boolean taken = share.tryTake(bytes);
        batchBytes += taken ? bytes : 0;
        return taken;
    }

    /**
     * Handles the outcome of proposing a batch of {@code count} entries. If the Raft core has appended the batch, the
     * memory reserved for it stays charged to the budget. Otherwise that memory is released.
     */
    void onProposed(Proposal proposal, int count) {
        if (share.isLimited() && proposal.outcome() == ProposalOutcome.APPENDED) {
            while (!charges.isEmpty() && charges.getLast().lastIndex() >= proposal.firstIndex()) {
                // The new entries have overwritten older entries at the same indexes, so release the older entries'
                // memory.
                share.release(charges.removeLast().bytes());
            }
            charges.addLast(new Charge(proposal.firstIndex() + count - 1, batchBytes));
        } else {
            share.release(batchBytes);
        }
        batchBytes = 0;
    }

    /**
     * Records that this node has become the leader. The next call to {@code release} then charges the log's existing
     * uncommitted entries to the memory budget. Those entries are all on disk, because this node wrote them before it
     * stored its vote in the election that it has just won.
     */
    public void onElected() {
        inherits = true;
    }

    /**
     * Returns the memory of committed or overwritten entries to the budget. Call this only after the event loop has
     * processed all pending output of the Raft core.
     */
    public void release(long commit) {
        if (inherits && share.isLimited()) {
            inherits = false;
            chargeStored(commit);
        }
        // Release the memory of each committed batch. If the whole log is committed, also release the batches beyond
        // its end. Another leader has overwritten those, and the commit index may never reach their indexes.
        while (!charges.isEmpty()
                && (charges.getFirst().lastIndex() <= commit || (writes.count() == 0 && log.lastIndex() <= commit))) {
            share.release(charges.removeFirst().bytes());
        }
    }

    /**
     * Recomputes the memory budget charges from the uncommitted entries in the log. This does not block on the disk,
     * because the shared log keeps uncommitted entries in memory.
     */
    private void chargeStored(long commit) {
        while (!charges.isEmpty()) {
            share.release(charges.removeFirst().bytes());
        }
        for (long next = commit + 1; next <= log.lastIndex(); ) {
            List<Entry> page = log.readStored(next, PAGE_BYTES);
            if (page.isEmpty()) {
                // An empty result means that a pending write is replacing the remaining entries. Do not charge those to
                // the budget.
                return;
            }
            long bytes = page.stream().mapToLong(Entry::encodedSize).sum();
            next += page.size();
            share.take(bytes);
            charges.addLast(new Charge(next - 1, bytes));
        }
    }
}
