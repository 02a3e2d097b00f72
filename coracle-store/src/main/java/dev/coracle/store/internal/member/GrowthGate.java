package dev.coracle.store.internal.member;

import dev.coracle.CommandRefusedException;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.Refusal;
import dev.coracle.store.internal.model.History;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.State;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps commands out of the log that a member's heap would not hold. Only the leader decides, and none of this is replicated.
 * Thread-safe.
 *
 * <p>Growth is <i>refused</i> once the keys and leases have reached a {@link HeapBudget}'s limit, except in the {@link
 * LockRoom}. A write is <i>held back</i>, and repeated by its client, while only the history or other writes under way take its room.
 */
final class GrowthGate {
    /** The cost of what may be written before a member has been asked for its heap. */
    private static final long UNASKED_BYTES = 16 << 20;

    /** Only nested transactions with thousands of puts cost more than this. The heap's reserve holds any other command. */
    private static final long HUGE_BYTES = 24 << 20;

    private final EarlierStates earlier;
    private final LockRoom lockRoom = new LockRoom();
    private volatile BooleanSupplier leads = () -> false;

    /** False while a member that has just started applies its log, and so sees a smaller store than there is. */
    private volatile boolean caughtUp;

    /** Those of the members that have stated their heaps. */
    private volatile List<HeapBudget> budgets = List.of();

    /** The {@link WriteCost} of all commands that have passed. Guarded by this, like the fields below. */
    private long admitted;

    /** The part of that which is not applied yet. It includes commands that never will be, until {@link #settle}. */
    private long pending;

    /** The value of {@link #admitted} from which on writes wait until all members have been asked. */
    private long unaskedLimit = Long.MAX_VALUE;

    /** The value of {@link #admitted} after the last command that has paid for one key with another in a full store. */
    private long lastTrade;

    private boolean heldBack;

    GrowthGate(EarlierStates earlier) {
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

    /** The budget with the least room left; null if there is none. */
    @Nullable
    HeapBudget tightest(State state) {
        HeapBudget tightest = null;
        for (HeapBudget budget : budgets) {
            if (tightest == null || budget.freeBytes(state) < tightest.freeBytes(state)) {
                tightest = budget;
            }
        }
        return tightest;
    }

    /** Lets a command pass, or throws a {@link CommandRefusedException}. */
    void admit(Request request, State state) {
        long cost = leads.getAsBoolean() ? WriteCost.of(request) : 0;
        HeapBudget tightest = cost == 0 ? null : tightest(state);
        if (tightest == null) {
            return;
        }
        if (!caughtUp) {
            throw Refusal.STARTING.exception();
        }
        requireRoomForItself(cost, state);
        boolean fits = lockRoom.admits(request, tightest, state) || tightest.freeBytes(state) > 0;
        State.Growth growth = fits ? State.Growth.NONE : growthBy(request, state);
        if (growth == State.Growth.NET) {
            throw Refusal.FULL.exception(Fullness.ofHeap(tightest, state));
        }
        // Ordinary steps of compaction are within the heap's reserve. Only a member that is alone has no room for more.
        long earlierBytes =
                tightest.alone() ? Math.max(0, earlier.bytesBeside(state) - 2 * tightest.leastHistoryBytes()) : 0;
        synchronized (this) {
            // Several trades at once could all count on the same key.
            boolean trades = growth == State.Growth.TRADED;
            if ((trades && admitted - pending < lastTrade)
                    || admitted >= unaskedLimit
                    || !hasRoom(cost, pending + earlierBytes, state)) {
                heldBack = true;
                throw Refusal.STARTING.exception();
            }
            admitted += cost;
            pending += cost;
            if (trades) {
                lastTrade = admitted;
            }
        }
    }

    private static State.Growth growthBy(Request request, State state) {
        try {
            return request instanceof Request.Write write ? state.growthBy(write.txn()) : State.Growth.NET;
        } catch (StoreException refusal) {
            // The log gives it the right answer, which for a command that a session repeats is its first one.
            return State.Growth.NONE;
        }
    }

    /** Refuses a command that would end a heap all by itself, and again each time that the log is applied. */
    private void requireRoomForItself(long cost, State state) {
        for (HeapBudget budget : budgets) {
            if (cost > HUGE_BYTES && cost / WriteCost.COPIES > budget.historyBytes(state)) {
                throw Refusal.FULL.exception("the transaction has too many puts, since " + budget.describe()
                        + "; split it, or restart that member with a larger heap (-Xmx)");
            }
        }
    }

    /** The command's own cost is left out, so that a large one passes in the end. */
    private boolean hasRoom(long cost, long otherBytes, State state) {
        for (HeapBudget budget : budgets) {
            long taken = otherBytes + state.history().compactable().on(budget.heap());
            if (taken >= budget.roomBeside(cost, state)) {
                return false;
            }
        }
        return true;
    }

    /** Called when the state shows a command. */
    synchronized void applied(Request request, State before, State after) {
        lockRoom.applied(request, before, after);
        if (pending > 0) {
            pending = Math.max(0, pending - WriteCost.of(request));
        }
    }

    synchronized long admitted() {
        return admitted;
    }

    /** Notes that the commands up to an earlier value of {@link #admitted()} are applied or lost. */
    synchronized void settle(long mark) {
        pending = Math.min(pending, admitted - mark);
    }

    /** Whether a write was held back since the last call, perhaps for commands that are lost. */
    synchronized boolean takeHeldBack() {
        boolean result = heldBack && pending > 0;
        heldBack = false;
        return result;
    }

    /** The revision up to which the history must be compacted to fit all heaps, or 0. */
    long compactionDue(State state) {
        History history = state.history();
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
