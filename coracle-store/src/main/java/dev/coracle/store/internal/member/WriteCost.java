package dev.coracle.store.internal.member;

import dev.coracle.store.Op;
import dev.coracle.store.internal.model.Footprint;
import dev.coracle.store.internal.model.Request;
import java.util.List;

/** The most that a command adds to a heap while it is under way, whatever the state. */
final class WriteCost {
    /** Keys and values are in the request, in the log's entry and in the state. */
    static final int COPIES = 3;

    /** A revision in a large store. */
    private static final long EVENT_BYTES = 1024;

    /** The digits and the sign of a long. */
    private static final int NUMBER_BYTES = 20;

    private WriteCost() {}

    /** In bytes. Deleting and renewing cost nothing, so they are never refused. */
    static long of(Request request) {
        if (request instanceof Request.Write write) {
            return of(write.txn());
        }
        return request instanceof Request.Grant ? of(Footprint.LEASE) : 0;
    }

    private static long of(Op op) {
        if (op instanceof Op.Put put) {
            Footprint entry = Footprint.ofEntry(put.key().size(), put.value().size(), true);
            return of(put.ttlMillis() == 0 ? entry : entry.plus(Footprint.LEASE));
        } else if (op instanceof Op.Add add) {
            return of(Footprint.ofEntry(add.key().size(), NUMBER_BYTES, false));
        }
        return op instanceof Op.Txn txn ? Math.max(of(txn.success()), of(txn.failure())) : 0;
    }

    private static long of(List<Op> branch) {
        long sum = 0;
        for (Op op : branch) {
            sum += of(op);
        }
        return sum;
    }

    private static long of(Footprint entry) {
        return COPIES * entry.atMost() + EVENT_BYTES;
    }
}
