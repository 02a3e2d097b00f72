package dev.coracle.store.internal.member;

import dev.coracle.CommandRefusedException;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.StoreErrorMessagePrefix;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.RevisionHistory;
import dev.coracle.store.internal.model.StoreState;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps commands out of the log if they would not fit in some member's heap. Only the leader makes this check, and none
 * of its state is replicated. Thread-safe.
 *
 * <p>Once the keys and leases have reached a {@link HeapBudget}'s limit, a write that grows the store is refused,
 * unless it fits in the reserve for locks ({@link ReservedHeapForLocks}). If the space is only occupied temporarily, by
 * the revision history or by other writes in flight, the write gets an error that makes its client retry.
 */
final class HeapAdmissionGate {
    /**
     * The total heap cost of the writes that the leader may admit before it has asked every member for its heap size.
     */
    private static final long UNASKED_BYTES = 16 << 20;

    /**
     * The heap cost above which a command gets an extra check: whether this one command would exhaust a member's heap.
     * Only nested transactions with thousands of puts cost this much. Cheaper commands need no such check, because they
     * fit into the part of the heap that is always kept free.
     */
    private static final long HUGE_BYTES = 24 << 20;

    private final RetainedRevisionHeapEstimator earlier;
    private final ReservedHeapForLocks lockRoom = new ReservedHeapForLocks();
    private volatile BooleanSupplier leads = () -> false;

    /**
     * Whether this member has replayed its log after starting. Until then, its copy of the store is incomplete, and it
     * would underestimate the store's size.
     */
    private volatile boolean caughtUp;

    /** How much heap the store may use on each member. Members that have not reported their heap size are omitted. */
    private volatile List<HeapBudget> budgets = List.of();

    /**
     * The total estimated heap cost of all commands admitted so far; see {@link WriteHeapCostEstimator}. Guarded by
     * {@code this}, like the fields below.
     */
    private long admitted;

    /**
     * The total heap cost of the commands that were admitted but are not yet applied. Commands that will never be
     * committed stay in this total until {@link #settle} is called.
     */
    private long pending;

    /**
     * The limit on {@link #admitted}, the total heap cost of admitted commands, while some members have not yet been
     * asked for their heap size. Writes beyond the limit get a retryable error. The value is {@code Long.MAX_VALUE}
     * once all members have been asked.
     */
    private long unaskedLimit = Long.MAX_VALUE;

    /**
     * The running total of admitted heap bytes ({@link #admitted}) just after the last "trade" was admitted. A trade is
     * a command that fits into a full store only because it shrinks some entries while it grows others.
     */
    private long lastTrade;

    private boolean heldBack;

    HeapAdmissionGate(RetainedRevisionHeapEstimator earlier) {
        this.earlier = earlier;
    }

    void open(BooleanSupplier isLeader) {
        leads = isLeader;
    }

    boolean hasCaughtUp() {
        return caughtUp;
    }

    void onCaughtUp() {
        caughtUp = true;
    }

    synchronized void setBudgets(List<HeapBudget> known, boolean allAsked) {
        budgets = known;
        unaskedLimit = allAsked ? Long.MAX_VALUE : Math.min(unaskedLimit, admitted + UNASKED_BYTES);
    }

    /**
     * Returns the heap budget of the member that has the least free heap, or null if no member's heap size is known.
     */
    @Nullable
    HeapBudget tightest(StoreState state) {
        HeapBudget tightest = null;
        for (HeapBudget budget : budgets) {
            if (tightest == null || budget.freeBytes(state) < tightest.freeBytes(state)) {
                tightest = budget;
            }
        }
        return tightest;
    }

    /** Admits a command to the log, or throws a {@link CommandRefusedException}. */
    void admit(Request request, StoreState state) {
        long cost = leads.getAsBoolean() ? WriteHeapCostEstimator.of(request) : 0;
        HeapBudget tightest = cost == 0 ? null : tightest(state);
        if (tightest == null) {
            return;
        }
        if (!caughtUp) {
            throw StoreErrorMessagePrefix.STARTING.exception();
        }
        requireRoomForItself(cost, state);
        boolean fits = lockRoom.admits(request, tightest, state) || tightest.freeBytes(state) > 0;
        StoreState.Growth growth = fits ? StoreState.Growth.NONE : growthBy(request, state);
        if (growth == StoreState.Growth.NET) {
            throw StoreErrorMessagePrefix.FULL.exception(StoreCapacityUsage.ofHeap(tightest, state));
        }
        // A snapshot in progress or a watch can keep old versions of the store in memory. In a single-member cluster,
        // count the part of that memory that exceeds the allowance for a normal history compaction.
        long earlierBytes =
                tightest.alone() ? Math.max(0, earlier.bytesBeside(state) - 2 * tightest.leastHistoryBytes()) : 0;
        synchronized (this) {
            // A full store can still admit a "trade": a command that offsets the growth of some keys by shrinking
            // others. Admit only one trade at a time, because concurrent trades could all count on shrinking the same
            // key.
            boolean trades = growth == StoreState.Growth.TRADED;
            if ((trades && admitted - pending < lastTrade)
                    || admitted >= unaskedLimit
                    || !hasRoom(cost, pending + earlierBytes, state)) {
                heldBack = true;
                throw StoreErrorMessagePrefix.STARTING.exception();
            }
            admitted += cost;
            pending += cost;
            if (trades) {
                lastTrade = admitted;
            }
        }
    }

    private static StoreState.Growth growthBy(Request request, StoreState state) {
        try {
            return request instanceof Request.Write write ? state.growthBy(write.txn()) : StoreState.Growth.NET;
        } catch (StoreException refusal) {
            // The command is invalid in the current state. Admit it anyway, because it may be a retry of a command that
            // has already succeeded, and apply() must then return the original result.
            return StoreState.Growth.NONE;
        }
    }

    /** Refuses a command that alone would exhaust a member's heap, and would do so again on every replay of the log. */
    private void requireRoomForItself(long cost, StoreState state) {
        for (HeapBudget budget : budgets) {
            if (cost > HUGE_BYTES && cost / WriteHeapCostEstimator.COPIES > budget.historyBytes(state)) {
                throw StoreErrorMessagePrefix.FULL.exception("the transaction has too many puts, since "
                        + budget.describe() + "; split it, or restart that member with a larger heap (-Xmx)");
            }
        }
    }

    /**
     * Returns whether every member's heap has space for another write. The new write's own cost is not added to the
     * usage, because a large write might then never be admitted.
     */
    private boolean hasRoom(long cost, long otherBytes, StoreState state) {
        for (HeapBudget budget : budgets) {
            long taken = otherBytes + state.history().compactable().on(budget.heap());
            if (taken >= budget.roomBeside(cost, state)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Subtracts an applied command's heap cost from {@code pending}, and updates the usage of the heap reserve for
     * locks.
     */
    synchronized void applied(Request request, StoreState before, StoreState after) {
        lockRoom.applied(request, before, after);
        if (pending > 0) {
            pending = Math.max(0, pending - WriteHeapCostEstimator.of(request));
        }
    }

    synchronized long admitted() {
        return admitted;
    }

    /**
     * Releases the heap that is still reserved for old commands in {@code pending}. {@code mark} is an earlier result
     * of {@link #admitted()}. The caller guarantees that each command admitted up to that point has either been applied
     * or been lost.
     */
    synchronized void settle(long mark) {
        pending = Math.min(pending, admitted - mark);
    }

    /**
     * Returns whether the caller should look for admitted commands that were never committed, in order to release their
     * heap cost. True if a write has been told to retry since the previous call, while some admitted commands are still
     * unapplied.
     */
    synchronized boolean takeHeldBack() {
        boolean result = heldBack && pending > 0;
        heldBack = false;
        return result;
    }

    /**
     * Returns the revision up to which the store's history must be compacted so that the history fits into every
     * member's heap. Returns 0 if no compaction is needed.
     */
    long compactionDue(StoreState state) {
        RevisionHistory history = state.history();
        long revision = 0;
        for (HeapBudget budget : budgets) {
            long room = budget.historyBytes(state);
            if (history.footprint().on(budget.heap()) > room / 4 * 3) {
                revision = Math.max(revision, history.firstWithin(room / 2, budget.heap()));
            }
        }
        return revision > history.oldest() ? revision : 0;
    }
}
