package dev.coracle.wal.internal.tools;

/** The result of checking a write-ahead log with a tool, which also determines the tool's exit code. */
public enum WalVerdict {
    /** The log is healthy, apart from a possible torn tail, and a node would start with it. */
    SOUND,
    /** The log is damaged, or could not be read. */
    DAMAGED,
    /** The directory contains no log. */
    NO_LOG;

    /** Returns the process exit code for this result: 0 for a healthy log, 1 for a damaged log, and 2 for no log. */
    public int exitStatus() {
        return ordinal();
    }
}
