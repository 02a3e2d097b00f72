package dev.coracle.node.internal.apply;

import dev.coracle.node.internal.request.NodeRequest;
import dev.coracle.node.internal.work.StateMachineTask;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Holds reads that must see a given log index. Each read waits here until the entry at that index is queued for the
 * state machine. Used only by the node's event loop.
 */
public final class ReadsAwaitingLogIndex {
    private static final int FIRST_SWEEP = 16;

    private final ApplyTaskQueue applier;
    private final PriorityQueue<NodeRequest.ReadAt> waiting =
            new PriorityQueue<>(Comparator.comparingLong((NodeRequest.ReadAt read) -> read.index));

    /**
     * The number of waiting reads that triggers the removal of expired ones. Without this cleanup, reads for an index
     * that the log never reaches would pile up.
     */
    private int sweepSize = FIRST_SWEEP;

    public ReadsAwaitingLogIndex(ApplyTaskQueue applier) {
        this.applier = applier;
    }

    public void add(NodeRequest.ReadAt read) {
        waiting.add(read);
        if (waiting.size() >= sweepSize) {
            waiting.removeIf(old -> !old.isOpen());
            sweepSize = FIRST_SWEEP + 2 * waiting.size();
        }
        queueReached();
    }

    /**
     * Queues each waiting read for the state machine, once the log entry that the read must see has been queued. The
     * read then runs after that entry is applied.
     */
    public void queueReached() {
        NodeRequest.ReadAt first = waiting.peek();
        while (first != null && first.index <= applier.lastIndex()) {
            applier.add(new StateMachineTask.Reads(List.of(waiting.remove())));
            first = waiting.peek();
        }
    }
}
