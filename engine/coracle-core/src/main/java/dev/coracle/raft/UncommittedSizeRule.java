package dev.coracle.raft;

/** Determines which entries a leader counts against {@link RaftConfig.Builder#maxUncommittedSize}. */
public enum UncommittedSizeRule {
    /** Counts all entries until they have been applied, as etcd does. */
    UNTIL_APPLIED,
    /** Counts only the entries that this leader appended, until they are handed to the application, as raft-rs does. */
    UNTIL_HANDED_OUT
}
