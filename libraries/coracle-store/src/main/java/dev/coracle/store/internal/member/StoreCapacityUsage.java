package dev.coracle.store.internal.member;

import dev.coracle.Usage;
import dev.coracle.store.StoreCapacity;
import dev.coracle.store.StoreLimits;
import dev.coracle.store.StoreStatus;
import dev.coracle.store.internal.client.StoreErrorMessagePrefix;
import dev.coracle.store.internal.model.StoreState;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes how full the store is, relative to its size limit and to the members' heaps. Also produces the
 * corresponding warnings for operators.
 *
 * @param tightest the heap budget of the member with the least free heap, or null if no member's heap is known
 * @param limitRefused whether a command was refused because of the size limit, and the store's size has not changed
 *     since
 */
record StoreCapacityUsage(StoreState state, @Nullable HeapBudget tightest, boolean limitRefused) {
    /** The fraction of a limit at which the store counts as nearly full. The alert rules use the same threshold. */
    private static final double NEARLY = 0.8;

    private static final String NEARLY_FULL = "the store is nearly full: ";

    StoreCapacity capacity() {
        return new StoreCapacity(
                isAtLimit() || isHeapFull(),
                tightest == null ? 0 : tightest.usedBytes(state),
                tightest == null ? 0 : tightest.limitBytes());
    }

    List<Usage> usage() {
        StoreStatus status = state.status();
        List<Usage> usage = new ArrayList<>();
        usage.add(new Usage("store size", status.liveBytes(), status.limits().liveBytes()));
        if (tightest != null) {
            usage.add(new Usage("store size on the fullest heap", tightest.usedBytes(state), tightest.limitBytes()));
        }
        usage.add(new Usage(
                "store history", status.historyBytes(), status.limits().historyBytes()));
        return usage;
    }

    private boolean isAtLimit() {
        return limitRefused || state.limits().liveBytes() - state.liveBytes() <= StoreState.RECORD_OVERHEAD_BYTES;
    }

    boolean isHeapFull() {
        return tightest != null && tightest.freeBytes(state) <= 0;
    }

    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        long limit = state.limits().liveBytes();
        if (isAtLimit() || state.liveBytes() >= NEARLY * limit) {
            warnings.add((isAtLimit() ? StoreErrorMessagePrefix.FULL.words() : NEARLY_FULL) + "it has "
                    + HeapBudget.sizeOf(state.liveBytes()) + ", and its limit is " + HeapBudget.sizeOf(limit)
                    + "; delete keys, or raise the limit");
        }
        if (tightest == null) {
            return warnings;
        }
        if (tightest.usedBytes(state) >= NEARLY * tightest.limitBytes()) {
            warnings.add((isHeapFull() ? StoreErrorMessagePrefix.FULL.words() : NEARLY_FULL) + ofHeap(tightest, state));
        } else if (limit != StoreLimits.DEFAULTS.liveBytes() && limit > tightest.limitBytes()) {
            // Warn that the configured size limit is too large for the heap. If the default limit is too large, that is
            // only logged, because a small store on a small heap is fine.
            warnings.add(ofLimit(tightest, limit));
        }
        return warnings;
    }

    static String ofHeap(HeapBudget budget, StoreState state) {
        return budget.describe() + ", and they take " + HeapBudget.sizeOf(budget.usedBytes(state))
                + "; delete keys, or restart that member with a larger heap (-Xmx)";
    }

    static String ofLimit(HeapBudget budget, long limit) {
        return "the store's limit of " + HeapBudget.sizeOf(limit) + " is too large for a heap, so growth is refused"
                + " earlier: " + budget.describe()
                + "; restart that member with a larger heap (-Xmx), or lower the limit";
    }
}
