package dev.coracle.node.internal.work;

import dev.coracle.raft.HardState;
import dev.coracle.raft.Message;
import dev.coracle.raft.SnapshotMetadata;

/** A write that the loop sends to the storage writer, and gets back when it is done. */
public sealed interface WriteWork {
    /** A write requested by the Raft core. Its responses are sent only after it is durable. */
    record Append(Message.StorageAppend message) implements WriteWork {}

    /**
     * The log record of a snapshot that this node took, whose data is already durable.
     *
     * @param state a hard state to write first, unless it is empty, so that the stored commit index covers the snapshot
     */
    record Record(SnapshotMetadata snapshot, HardState state) implements WriteWork {}

    /** A commit index that must be synced, because a configuration change that it covers is waiting to take effect. */
    record Commit(HardState state) implements WriteWork {}
}
