package dev.coracle.node.internal.work;

import dev.coracle.raft.HardState;
import dev.coracle.raft.Message;
import dev.coracle.raft.SnapshotMetadata;

/**
 * A disk write that the node's event loop passes to the storage writer. The storage writer passes the same object back
 * when the write has finished.
 */
public sealed interface LogWriteTask {
    /**
     * A write requested by the Raft core. The messages attached to it, such as acknowledgements, are sent only after it
     * is durable.
     */
    record Append(Message.StorageAppend message) implements LogWriteTask {}

    /**
     * A write that records a locally taken snapshot in the log. Only the snapshot's metadata is written, because its
     * data is already durable.
     *
     * @param state a hard state to write before the metadata, so that the stored commit index is at least the
     *     snapshot's index; empty if none is needed
     */
    record Record(SnapshotMetadata snapshot, HardState state) implements LogWriteTask {}

    /**
     * A synced write of the commit index. A configuration change takes effect only after a commit index that covers it
     * has been made durable in this way.
     */
    record Commit(HardState state) implements LogWriteTask {}
}
