package dev.coracle.internal.state.effects;

import dev.coracle.internal.state.machine.OutcomeAcceptanceFiles;

/**
 * Stores the range of log entries for which a member's effects have been verified against the checksums in the log. The
 * range survives a restart, although the most recent updates may be lost. Used only by the state machine's thread.
 */
public interface ChecksumVerificationProgressFile extends OutcomeAcceptanceFiles {
    /** An implementation that discards all writes, and always returns the empty range. */
    ChecksumVerificationProgressFile NONE = new ChecksumVerificationProgressFile() {};

    /**
     * The range of log entries whose effects, as computed by this member, matched the checksums in the log.
     *
     * @param after the log index just before the range. If the member has ever accepted a checksum mismatch, this is
     *     the last index that the mismatching checksum covers; otherwise 0
     * @param last the last log index in the range
     */
    record Range(long after, long last) {
        public static final Range EMPTY = new Range(0, 0);

        public boolean covers(EffectLogEntry.Digest entry) {
            return after <= entry.after() && entry.last() <= last;
        }
    }

    default Range read() {
        return Range.EMPTY;
    }

    default void write(Range agreed) {}

    /** Returns where the verified log range is stored, for error messages that tell an operator what to delete. */
    default String location() {
        return "its data";
    }
}
