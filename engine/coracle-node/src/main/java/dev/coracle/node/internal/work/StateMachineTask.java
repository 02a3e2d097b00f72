package dev.coracle.node.internal.work;

import dev.coracle.node.KeptState;
import dev.coracle.node.internal.request.NodeRequest;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Message;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A work item that the event loop sends to the worker that runs the state machine, and gets back when it is done. */
public sealed interface StateMachineTask {
    /**
     * The outcome of a committed configuration change.
     *
     * @param change the change, or null if it was refused as invalid
     * @param configuration the resulting configuration; unused if the change was refused
     */
    record Change(@Nullable ConfChangeV2 change, ConfState configuration) {}

    /** A batch of committed entries to apply. */
    final class Entries implements StateMachineTask {
        public final Message.StorageApply message;
        /**
         * For each entry, the request that proposed it on this node, or null. The array itself is null if no entry has
         * such a request.
         */
        public final NodeRequest.@Nullable Replicated<?> @Nullable [] requests;
        /** The outcomes of the configuration changes among the entries, in log order. */
        public final List<Change> changes;

        public Entries(
                Message.StorageApply message,
                NodeRequest.@Nullable Replicated<?> @Nullable [] requests,
                List<Change> changes) {
            this.message = message;
            this.requests = requests;
            this.changes = changes;
        }
    }

    /** A batch of read requests to serve. It is queued after the entries that the reads must see. */
    record Reads(List<NodeRequest.Read> reads) implements StateMachineTask {}

    /** A task that restores the state machine from a durable snapshot, and stores that snapshot's size in {@code bytes}. */
    final class Restore implements StateMachineTask {
        public final SnapshotMetadata snapshot;
        public long bytes;

        public Restore(SnapshotMetadata snapshot) {
            this.snapshot = snapshot;
        }
    }

    /** A task that lets the state machine continue from the state that it has kept. */
    record Resume(KeptState kept) implements StateMachineTask {}

    /**
     * A task that captures an unchanging view of the state machine, from which a snapshot will be written. The view is
     * stored in {@code pinned}.
     */
    final class Pin implements StateMachineTask {
        @Nullable
        public CapturedSnapshotState pinned;
    }
}
