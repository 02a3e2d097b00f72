package dev.coracle.store.internal.member;

import com.google.protobuf.ByteString;
import dev.coracle.store.Op;
import dev.coracle.store.internal.model.Names;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.State;

/**
 * A bounded room above a heap's limit, in which locks go on while data is refused. It counts from the moment at which this member
 * first finds the store over the limit, so it also exists for a store that an older version has let grow far beyond. Thread-safe.
 */
final class LockRoom {
    private static final ByteString PROCESSES = ByteString.copyFromUtf8(Names.PROCESSES);
    private static final ByteString SHEDLOCK = ByteString.copyFromUtf8(Names.SHEDLOCK);

    private volatile boolean overLimit;

    /** What locks have added since the store went over the limit, less what was deleted. Never negative. Guarded by this. */
    private long takenBytes;

    /** Tells whether a command may use the room, and notes whether the store is over the limit. */
    boolean admits(Request request, HeapBudget tightest, State state) {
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

    /** Data that was admitted below the limit and arrives above it takes none of the room. */
    void applied(Request request, State before, State after) {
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
                        && WriteCost.of(write) <= HeapBudget.SMALL_BYTES
                        && addsOnlyLocks(write.txn()));
    }

    private static boolean addsOnlyLocks(Op op) {
        if (op instanceof Op.Txn txn) {
            return txn.success().stream().allMatch(LockRoom::addsOnlyLocks)
                    && txn.failure().stream().allMatch(LockRoom::addsOnlyLocks);
        } else if (op instanceof Op.Put put) {
            boolean expires = put.lease() != 0 || put.ttlMillis() != 0;
            return (put.keepValue() && put.keepLease())
                    || (expires && (put.key().startsWith(PROCESSES) || put.key().startsWith(SHEDLOCK)))
                    || (put.lease() != 0 && Names.isQueueKey(put.key(), put.lease()));
        }
        return !(op instanceof Op.Add);
    }
}
