package dev.coracle.contracts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A model of what a log may contain after a crash, based only on the contract of {@link dev.coracle.node.LogStore}. The
 * log must contain a prefix of the appended records that includes all synced records.
 */
public final class LogModel {
    /** An appended record. Exactly one of the three components is present. */
    private record Appended(Optional<Entry> entry, Optional<HardState> state, Optional<SnapshotMetadata> snapshot) {}

    /**
     * The state that the log recovered when it was last opened. {@code appended} holds the records added since, of
     * which the first {@code synced} are durable.
     */
    private Recovered start = new Recovered(HardState.EMPTY, SnapshotMetadata.EMPTY, List.of());

    private final List<Appended> appended = new ArrayList<>();
    private int synced;

    /** Creates the model of an empty log. */
    public LogModel() {}

    /** Records that entries were appended, followed by the hard state unless it is empty. */
    public void append(HardState state, List<Entry> entries) {
        for (Entry entry : entries) {
            appended.add(new Appended(Optional.of(entry), Optional.empty(), Optional.empty()));
        }
        if (!state.isEmpty()) {
            appended.add(new Appended(Optional.empty(), Optional.of(state), Optional.empty()));
        }
    }

    /** Records that a snapshot record was appended. */
    public void appendSnapshot(SnapshotMetadata metadata) {
        appended.add(new Appended(Optional.empty(), Optional.empty(), Optional.of(metadata)));
    }

    /**
     * Records that a sync has completed. If the only unsynced change is a higher commit index, the log store may skip
     * the sync, so this model still treats the change as unsynced. However, a commit index that commits a snapshot must
     * always be synced.
     */
    public void sync() {
        HardState before = state(synced);
        for (Appended record : appended.subList(synced, appended.size())) {
            HardState next = record.state().orElse(before);
            if (record.state().isEmpty()
                    || next.term() != before.term()
                    || next.vote() != before.vote()
                    || newestSnapshot(synced, next.commit()) > newestSnapshot(synced, before.commit())) {
                synced = appended.size();
                return;
            }
        }
    }

    /**
     * Records that a snapshot's file was lost. The model then behaves as if the log record for that snapshot had never
     * been appended.
     */
    public void forgetSnapshot(SnapshotMetadata metadata) {
        int before = appended.size();
        appended.removeIf(record -> record.snapshot().filter(metadata::equals).isPresent());
        synced -= before - appended.size();
    }

    /** Records that the log was closed, which makes all its records durable. */
    public void close() {
        synced = appended.size();
    }

    /** Returns all states that a recovery may find, from the shortest allowed prefix of the records to the longest. */
    public List<Recovered> allowed() {
        List<Recovered> allowed = new ArrayList<>();
        for (int count = synced; count <= appended.size(); count++) {
            allowed.add(expected(count));
        }
        return allowed;
    }

    /** Asserts that {@code found} is an allowed result of a recovery, and makes it the model's new starting state. */
    public void recover(Recovered found) {
        assertThat(allowed()).contains(found);
        start = found;
        appended.clear();
        synced = 0;
    }

    /** Returns the log's entries by index, including those that are not synced yet. */
    public NavigableMap<Long, Entry> entries() {
        return entries(appended.size());
    }

    /** Returns the index of the newest committed snapshot, taking unsynced records into account. */
    public long newestSnapshot() {
        return newestSnapshot(appended.size(), state(appended.size()).commit());
    }

    /** Returns the state that a recovery would find if exactly the first {@code count} records survived. */
    private Recovered expected(int count) {
        HardState state = state(count);
        long snapshot = newestSnapshot(count, state.commit());
        SnapshotMetadata metadata = start.snapshot();
        for (Appended record : appended.subList(0, count)) {
            if (record.snapshot().isPresent() && record.snapshot().get().index() == snapshot) {
                metadata = record.snapshot().get();
            }
        }
        return new Recovered(
                state,
                metadata,
                List.copyOf(entries(count).tailMap(snapshot, false).values()));
    }

    private HardState state(int count) {
        HardState last = start.hardState();
        for (Appended record : appended.subList(0, count)) {
            last = record.state().orElse(last);
        }
        return last;
    }

    private long newestSnapshot(int count, long commit) {
        long newest = start.snapshot().index();
        for (Appended record : appended.subList(0, count)) {
            long index = record.snapshot().map(SnapshotMetadata::index).orElse(0L);
            newest = index <= commit ? Math.max(newest, index) : newest;
        }
        return newest;
    }

    private NavigableMap<Long, Entry> entries(int count) {
        long commit = state(count).commit();
        NavigableMap<Long, Entry> entries = new TreeMap<>();
        start.entries().forEach(entry -> entries.put(entry.index(), entry));
        // A snapshot replaces the log only if the last recorded commit index is at least the snapshot's index.
        // Otherwise, the snapshot is dropped, along with the entries that follow it.
        long lost = 0;
        for (Appended record : appended.subList(0, count)) {
            if (record.entry().isPresent()) {
                Entry entry = record.entry().get();
                lost = entry.index() <= lost ? 0 : lost;
                if (lost == 0) {
                    entries.tailMap(entry.index(), true).clear();
                    entries.put(entry.index(), entry);
                }
            } else if (record.snapshot().isPresent()) {
                EntryId id = record.snapshot().get().id();
                Entry same = entries.get(id.index());
                boolean replaces = same == null || same.term() != id.term();
                lost = replaces && id.index() > commit ? id.index() : 0;
                if (replaces && id.index() <= commit) {
                    entries.clear();
                }
            }
        }
        return entries;
    }
}
