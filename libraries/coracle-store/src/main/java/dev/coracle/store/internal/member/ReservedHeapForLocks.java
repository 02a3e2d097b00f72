package dev.coracle.store.internal.member;

import com.google.protobuf.ByteString;
import dev.coracle.store.Op;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreState;

/**
 * A small amount of extra heap that keeps locks working while the store is full and other writes are refused. Only
 * growth after this member first finds the store over its heap limit counts against the reserve. The reserve is
 * therefore available even if an older version let the store grow far beyond that limit. Thread-safe.
 */
final class ReservedHeapForLocks {
    private static final ByteString PROCESSES = ByteString.copyFromUtf8(LockAndMapKeyNaming.PROCESSES);
    private static final ByteString SHEDLOCK = ByteString.copyFromUtf8(LockAndMapKeyNaming.SHEDLOCK);

    private volatile boolean overLimit;

    /**
     * The number of bytes of the reserve that are in use. Lock commands increase it and deletions decrease it, starting
     * from 0 when the store exceeds its heap limit. Never negative. Guarded by {@code this}.
     */
    private long takenBytes;

    /**
     * Returns whether a command may use the heap that is reserved for locks. That requires that the store is over its
     * heap limit, that the command belongs to a lock, and that the reserve is not used up. Also updates
     * {@code overLimit}.
     */
    boolean admits(Request request, HeapBudget tightest, StoreState state) {
        if (tightest.freeBytes(state) > 0) {
            overLimit = false;
            return false;
        }
        synchronized (this) {
            takenBytes = overLimit ? takenBytes : 0;
            overLimit = true;
            return takenBytes < tightest.lockRoomBytes() && isOfLock(request);
        }
    }

    /**
     * Updates how much of the heap reserve for locks is in use, after a command was applied. While the store is over
     * its heap limit, lock commands use up the reserve, and commands that shrink the store replenish it.
     */
    void applied(Request request, StoreState before, StoreState after) {
        long growth = after.live().atMost() - before.live().atMost();
        if (overLimit && (growth < 0 || isOfLock(request))) {
            synchronized (this) {
                takenBytes = Math.max(0, takenBytes + growth);
            }
        }
    }

    private static boolean isOfLock(Request request) {
        return request instanceof Request.Grant
                || (request instanceof Request.Write write
                        && WriteHeapCostEstimator.of(write) <= HeapBudget.SMALL_BYTES
                        && addsOnlyLocks(write.txn()));
    }

    private static boolean addsOnlyLocks(Op op) {
        if (op instanceof Op.Txn txn) {
            return txn.success().stream().allMatch(ReservedHeapForLocks::addsOnlyLocks)
                    && txn.failure().stream().allMatch(ReservedHeapForLocks::addsOnlyLocks);
        } else if (op instanceof Op.Put put) {
            boolean expires = put.lease() != 0 || put.ttlMillis() != 0;
            return (put.keepValue() && put.keepLease())
                    || (expires && (put.key().startsWith(PROCESSES) || put.key().startsWith(SHEDLOCK)))
                    || (put.lease() != 0 && LockAndMapKeyNaming.isQueueKey(put.key(), put.lease()));
        }
        return !(op instanceof Op.Add);
    }
}
