package dev.coracle.wal.shared;

import dev.coracle.raft.Check;
import dev.coracle.raft.Entry;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * Encodes and replays the records in the journal that all Raft groups share. A journal entry consists of a version byte
 * followed by records. Each record consists of a type byte, the group's key and a body.
 */
final class JournalRecordCodec {
    static final int VERSION = 1;

    /** The size of a record's type byte and group key. */
    static final int HEAD_BYTES = 9;

    /**
     * The estimated heap overhead of one record. It is counted as part of the record's size, so that the journal's size
     * limit also bounds the heap usage when there are many tiny records.
     */
    static final int HEAP_BYTES = 48;

    private static final int ENTRY = 1;
    private static final int STATE = 2;
    private static final int SNAPSHOT = 3;
    private static final int ABANDON = 4;
    private static final int DROP = 5;

    private JournalRecordCodec() {}

    static void entry(FieldWriter out, long key, Entry entry) {
        out.int8(ENTRY).int64(key).entry(entry);
    }

    static void state(FieldWriter out, long key, HardState state) {
        out.int8(STATE).int64(key).state(state);
    }

    static byte[] snapshot(long key, SnapshotMetadata snapshot) {
        return head(SNAPSHOT, key).snapshot(snapshot).take();
    }

    /**
     * Encodes a journal record that cancels the installation of a leader's snapshot in a group. Recovery writes this
     * record if the snapshot was never committed.
     */
    static byte[] abandon(long key) {
        return head(ABANDON, key).take();
    }

    static byte[] drop(long key) {
        return head(DROP, key).take();
    }

    /** Applies the records of one journal entry to the groups' logs, and returns the number of records. */
    static int replay(Entry entry, Map<Long, GroupLog> groups) throws IOException {
        byte[] data = entry.data();
        return replay(data == null ? new byte[0] : data, groups);
    }

    static int replay(byte[] data, Map<Long, GroupLog> groups) throws IOException {
        FieldReader in = new FieldReader(data);
        in.version(VERSION);
        int records = 0;
        try {
            for (; in.hasMore(); records++) {
                int type = in.int8();
                long key = in.int64();
                GroupLog group = groups.computeIfAbsent(key, absent -> new GroupLog(key, 0));
                switch (type) {
                    case ENTRY -> group.append(0, HardState.EMPTY, List.of(in.entry()));
                    case STATE -> group.append(0, in.state(), List.of());
                    case SNAPSHOT -> group.appendSnapshot(0, in.snapshot());
                    case ABANDON -> group.abandonReceived(0);
                    case DROP -> group.drop(0);
                    default -> throw new IOException("damaged data: unknown record type " + type);
                }
            }
        } catch (Check.BrokenInvariantException e) {
            throw new IOException("contradictory records: " + e.getMessage(), e);
        }
        return records;
    }

    private static FieldWriter head(int type, long key) {
        return new FieldWriter().int8(type).int64(key);
    }
}
