package dev.coracle.node.internal.work;

import dev.coracle.raft.HardState;
import dev.coracle.raft.Message;
import dev.coracle.raft.SnapshotMetadata;

/** What the loop asks of the storage writer, and gets back when it is durable. */
public sealed interface WriteWork {
    /** The core's write; durable before its responses leave. */
    record Append(Message.StorageAppend message) implements WriteWork {}

    /**
     * The record of a snapshot that this node took, and whose file is durable.
     *
     * @param state is written before, unless empty: the log must not know a snapshot of what is not committed by it
     */
    record Record(SnapshotMetadata snapshot, HardState state) implements WriteWork {}

    /** A commit index that is more than a head start for restarts: a configuration change below it goes into force. */
    record Commit(HardState state) implements WriteWork {}
}
