package dev.coracle.node.internal.apply;

import dev.coracle.node.internal.request.Request;
import dev.coracle.node.internal.work.ApplyWork;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/** Reads of this node's state that wait until the applier has reached an index. The loop's. */
public final class ReadsAtIndex {
    private static final int FIRST_SWEEP = 16;

    private final ApplierQueue applier;
    private final PriorityQueue<Request.ReadAt> waiting =
            new PriorityQueue<>(Comparator.comparingLong((Request.ReadAt read) -> read.index));

    /** With how many reads those are dropped whose deadline has passed: an index may never be reached. */
    private int sweepSize = FIRST_SWEEP;

    public ReadsAtIndex(ApplierQueue applier) {
        this.applier = applier;
    }

    public void add(Request.ReadAt read) {
        waiting.add(read);
        if (waiting.size() >= sweepSize) {
            waiting.removeIf(old -> !old.isOpen());
            sweepSize = FIRST_SWEEP + 2 * waiting.size();
        }
        queueReached();
    }

    /** Queues the reads whose index the applier will have reached when it comes to them. */
    public void queueReached() {
        Request.ReadAt first = waiting.peek();
        while (first != null && first.index <= applier.lastIndex()) {
            applier.add(new ApplyWork.Reads(List.of(waiting.remove())));
            first = waiting.peek();
        }
    }
}
