package dev.coracle.store.internal.member;

import dev.coracle.store.Op;
import dev.coracle.store.internal.model.HeapFootprint;
import dev.coracle.store.internal.model.Request;
import java.util.List;

/**
 * Estimates an upper bound on the heap memory that a write command uses while it is in flight. The estimate depends
 * only on the command, and not on the store's state.
 */
final class WriteHeapCostEstimator {
    /** The number of copies of each key and value: in the request, in the log entry and in the state. */
    static final int COPIES = 3;

    /** The estimated number of heap bytes that one change adds to the history of a large store. */
    private static final long EVENT_BYTES = 1024;

    /** The maximum length of a {@code long} in decimal, including the sign. */
    private static final int NUMBER_BYTES = 20;

    private WriteHeapCostEstimator() {}

    /**
     * Returns the estimated heap usage of a request in bytes. The estimate is 0 for deletions and lease renewals, so
     * they are never refused for lack of memory.
     */
    static long of(Request request) {
        if (request instanceof Request.Write write) {
            return of(write.txn());
        }
        return request instanceof Request.Grant ? of(HeapFootprint.LEASE) : 0;
    }

    private static long of(Op op) {
        if (op instanceof Op.Put put) {
            HeapFootprint entry =
                    HeapFootprint.ofEntry(put.key().size(), put.value().size(), true);
            return of(put.ttlMillis() == 0 ? entry : entry.plus(HeapFootprint.LEASE));
        } else if (op instanceof Op.Add add) {
            return of(HeapFootprint.ofEntry(add.key().size(), NUMBER_BYTES, false));
        }
        return op instanceof Op.Txn txn ? Math.max(of(txn.success()), of(txn.failure())) : 0;
    }

    private static long of(List<Op> branch) {
        long sum = 0;
        for (int i = 0; i < branch.size(); i++) {
            sum += of(branch.get(i));
        }
        return sum;
    }

    private static long of(HeapFootprint entry) {
        return COPIES * entry.atMost() + EVENT_BYTES;
    }
}
