package dev.coracle.node;

import dev.coracle.raft.SnapshotMetadata;

/**
 * Describes a state that a state machine has kept on disk since its node was closed. A node that resumes from such a
 * state neither restores a snapshot nor replays the entries that the state includes.
 *
 * @param applied the last applied entry, and the configuration at that entry
 * @param snapshot the node's newest snapshot
 * @param snapshotBytes the size of that snapshot
 * @param logBytes the size of the entries that were applied after that snapshot
 */
public record KeptState(SnapshotMetadata applied, SnapshotMetadata snapshot, long snapshotBytes, long logBytes) {}
