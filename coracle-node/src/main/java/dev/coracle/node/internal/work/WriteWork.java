package dev.coracle.node.internal.work;

import dev.coracle.raft.HardState;
import dev.coracle.raft.Message;
import dev.coracle.raft.SnapshotMetadata;

/** A write that the event loop sends to the storage writer, and gets back when it is done. */
public sealed interface WriteWork {
    /**
     * A write requested by the Raft core. The messages attached to it, such as acknowledgements, are sent only after it
     * is durable.
     */
    record Append(Message.StorageAppend message) implements WriteWork {}

    /**
     * A write of the metadata of a snapshot that this node took. The snapshot's data is already durable.
     *
     * @param state a hard state to write first, unless it is empty, so that the stored commit index covers the snapshot
     */
    record Record(SnapshotMetadata snapshot, HardState state) implements WriteWork {}

    /**
     * A write of the commit index that must be synced. A committed configuration change takes effect only after such a
     * write has made its commit durable.
     */
    record Commit(HardState state) implements WriteWork {}
}
