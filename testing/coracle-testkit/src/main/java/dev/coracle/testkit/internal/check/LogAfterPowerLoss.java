package dev.coracle.testkit.internal.check;

import dev.coracle.raft.EntryId;
import dev.coracle.sim.SimDisk;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.zip.CRC32C;

/**
 * A member's log as it would be found after a power cut that loses all unsynced writes. It is read with a
 * {@link WalReader} for a standalone member, and with a {@link SharedLogReader} for a replica on a multi-group host.
 */
public final class LogAfterPowerLoss {
    /** Receives each log entry that has become durable. */
    public interface Listener {
        void onEntry(long index, long term, long previousTerm, long hash);

        /**
         * Reports a log segment that does not begin with a record of the member's term and vote. Every segment needs
         * that record, or the member would forget its term and vote once the earlier segments are deleted.
         */
        default void onSegmentWithoutState(String segment) {}

        /**
         * Reports that a synced file of a host's shared log refers to data that would be missing or damaged after a
         * power cut.
         */
        default void onMissing(String text) {}
    }

    /** The placeholder for the hash of an entry that cannot be read. */
    static final long UNKNOWN_HASH = -1;

    private static final int CONTEXT_FIELD = 6;

    private final Listener listener;
    private final Runnable reader;

    /** The term of each entry, by log index. Valid for {@code baseIndex < index <= lastIndex}. */
    private long[] terms = new long[256];

    /** The log indexes of the entries that are configuration changes. */
    private final BitSet changes = new BitSet();

    private long baseIndex = -1;

    /** The term of the snapshot at {@link #baseIndex}; 0 if this log does not begin with a snapshot. */
    private long baseTerm;

    private long lastIndex = -1;
    private long term;
    private long vote;
    private long commit;
    private long snapshotIndex;

    /** Creates the view of a single member's log. */
    public LogAfterPowerLoss(SimDisk disk, Path directory, Listener listener) {
        this.listener = listener;
        this.reader = new WalReader(disk, directory, new MemberRecords())::refresh;
    }

    /**
     * Creates a log whose records are supplied by the caller. Each call of {@code refresh} runs {@code reader}, which
     * must add the records that have become durable.
     */
    LogAfterPowerLoss(Runnable reader, Listener listener) {
        this.listener = listener;
        this.reader = reader;
    }

    /** Reads what has become durable since the previous call. Does nothing once the disk has crashed. */
    public void refresh() {
        reader.run();
    }

    /** Returns the index just before the first entry in this log; 0 if the log is complete from its beginning. */
    long baseIndex() {
        return Math.max(0, baseIndex);
    }

    long lastIndex() {
        return Math.max(0, lastIndex);
    }

    /**
     * Returns the term and index of the last entry. If no entry follows the snapshot, returns the snapshot's term and
     * index.
     */
    public EntryId last() {
        return new EntryId(lastIndex == baseIndex ? baseTerm : term(lastIndex), lastIndex());
    }

    /** Returns the term of the entry at an index, or 0 if the log does not contain that index. */
    long term(long index) {
        return index > baseIndex && index <= lastIndex ? terms[(int) index] : 0;
    }

    /**
     * Tells whether this log begins with a snapshot that conflicts with an entry in the log {@code earlier}. A snapshot
     * and an entry conflict if they have the same index but different terms.
     */
    boolean contradicts(LogAfterPowerLoss earlier) {
        return baseTerm != 0 && earlier.term(baseIndex) != 0 && earlier.term(baseIndex) != baseTerm;
    }

    long currentTerm() {
        return term;
    }

    long vote() {
        return vote;
    }

    long commit() {
        return commit;
    }

    long snapshotIndex() {
        return snapshotIndex;
    }

    /** Tells whether the log has an entry with this index and term, or has already compacted that index. */
    boolean holds(long index, long ofTerm) {
        return index <= baseIndex || term(index) == ofTerm;
    }

    /** Returns how many entries after the given log index are configuration changes. */
    int changesAfter(long index) {
        long from = Math.max(index, baseIndex) + 1;
        return from > lastIndex
                ? 0
                : changes.get((int) from, (int) lastIndex + 1).cardinality();
    }

    void onState(long newTerm, long newVote, long newCommit) {
        term = newTerm;
        vote = newVote;
        commit = newCommit;
    }

    void onEntry(long index, long entryTerm, boolean isChange, long hash) {
        if (lastIndex < 0 || index > lastIndex + 1 || index <= baseIndex) {
            // The entry's index does not follow on from the entries read so far, so treat the entry as the start of the
            // log. This happens if older segments were deleted, or if the snapshot that preceded the entry is gone.
            baseIndex = index - 1;
            baseTerm = 0;
            lastIndex = index - 1;
        }
        if (index >= terms.length) {
            terms = Arrays.copyOf(terms, (int) Math.max(index + 1, terms.length * 2L));
        }
        terms[(int) index] = entryTerm;
        changes.set((int) index, isChange);
        lastIndex = index;
        listener.onEntry(index, entryTerm, term(index - 1), hash);
    }

    void onSnapshot(long index, long snapshotTerm) {
        snapshotIndex = Math.max(snapshotIndex, index);
        if (index > lastIndex || (index > baseIndex && terms[(int) index] != snapshotTerm)) {
            restartAt(index, snapshotTerm);
        }
    }

    /** Discards all entries, and restarts the log so that the next entry follows {@code index}. */
    void restartAt(long index, long ofTerm) {
        baseIndex = index;
        baseTerm = ofTerm;
        lastIndex = index;
        if (index >= terms.length) {
            terms = Arrays.copyOf(terms, (int) Math.max(index + 1, terms.length * 2L));
        }
    }

    private final class MemberRecords implements WalReader.Records {
        @Override
        public void onEntry(ProtobufFieldCursor entry) {
            CRC32C checksum = new CRC32C();
            ProtobufFieldCursor field = new ProtobufFieldCursor(entry.bytes, entry.at, entry.end);
            for (int from = field.at; field.next(); from = field.at) {
                if (field.number == CONTEXT_FIELD && field.value >= Long.BYTES) {
                    // Of the entry's context field, hash only the timestamp at the start. The timestamp may be followed
                    // by a "skipped" flag. Only some members have that flag, so including it would make equal entries
                    // hash differently.
                    checksum.update(field.message().remaining().limit(Long.BYTES));
                } else {
                    checksum.update(entry.bytes, from, field.at - from);
                }
            }
            long[] fields = entry.numbers(4);
            LogAfterPowerLoss.this.onEntry(fields[3], fields[2], fields[1] != 0, checksum.getValue());
        }

        @Override
        public void onState(long newTerm, long newVote, long newCommit) {
            LogAfterPowerLoss.this.onState(newTerm, newVote, newCommit);
        }

        @Override
        public void onSnapshot(long index, long snapshotTerm) {
            LogAfterPowerLoss.this.onSnapshot(index, snapshotTerm);
        }

        @Override
        public void onSegmentWithoutState(String segment) {
            if (term > 0) {
                listener.onSegmentWithoutState(segment);
            }
        }
    }
}
