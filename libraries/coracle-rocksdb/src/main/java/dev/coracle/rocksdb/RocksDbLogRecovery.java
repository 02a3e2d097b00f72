package dev.coracle.rocksdb;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.node.LogStore.Recovered;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.TermIndex;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers the state of each group's Raft log when the RocksDB database is opened. It reads only a few entries per
 * term, instead of scanning the whole log.
 */
final class RocksDbLogRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(RocksDbLogStore.class);

    private final RaftLogDatabase database;
    private final SnapshotStore snapshots;

    RocksDbLogRecovery(RaftLogDatabase database, SnapshotStore snapshots) {
        this.database = database;
        this.snapshots = snapshots;
    }

    /** Returns all groups, in the state in which the previous process left them. */
    List<GroupLogState> groups() throws StorageException {
        Map<Long, TreeMap<Long, EntryId>> bases = new TreeMap<>();
        for (RaftLogDatabase.Pair each : database.all(LogKeyEncoder.firstHistory(), LogKeyEncoder.behindHistories())) {
            bases.computeIfAbsent(LogKeyEncoder.number(each.key(), 0), absent -> new TreeMap<>())
                    .put(
                            LogKeyEncoder.number(each.key(), 1),
                            decode(EtcdCodec.INSTANCE.snapshotMetadata(), each.value())
                                    .id());
        }
        List<GroupLogState> groups = new ArrayList<>();
        for (Map.Entry<Long, TreeMap<Long, EntryId>> each : bases.entrySet()) {
            groups.add(group(each.getKey(), each.getValue()));
        }
        return groups;
    }

    private GroupLogState group(long id, NavigableMap<Long, EntryId> bases) throws StorageException {
        Optional<byte[]> stored = database.get(LogKeyEncoder.state(id));
        HardState state = stored.isEmpty() ? HardState.EMPTY : decode(EtcdCodec.INSTANCE.hardStates(), stored.get());
        GroupLogState.History history =
                history(id, bases.firstKey(), bases.firstEntry().getValue());
        TermIndex terms = history.terms();
        if (state.commit() > terms.lastIndex()) {
            throw database.damaged(String.format(
                    "group %s is committed up to %s, and its log ends at %s", id, state.commit(), terms.lastIndex()));
        }
        List<SnapshotMetadata> records = new ArrayList<>();
        for (RaftLogDatabase.Pair each :
                database.all(LogKeyEncoder.snapshot(id, 0), LogKeyEncoder.snapshot(id, LogKeyEncoder.BEHIND_INDEXES))) {
            records.add(decode(EtcdCodec.INSTANCE.snapshotMetadata(), each.value()));
        }
        SnapshotMetadata snapshot = newest(id, state, terms, records);
        long newest = records.isEmpty() ? 0 : records.get(records.size() - 1).index();
        GroupLogState group = new GroupLogState(id, state, history, newest);
        group.recovered = new Recovered(state, snapshot, terms.listBehind(snapshot.id()), terms.lastIndex());
        if (bases.size() > 1) {
            group.interrupted = history;
            group.history = new GroupLogState.History(
                    bases.lastKey(), new TermIndex(bases.lastEntry().getValue()));
        }
        return group;
    }

    /** Returns the newest readable snapshot whose index is committed, and whose term matches the log at that index. */
    private SnapshotMetadata newest(long group, HardState state, TermIndex terms, List<SnapshotMetadata> records)
            throws StorageException {
        String lost = "none is there";
        for (int i = records.size() - 1; i >= 0; i--) {
            SnapshotMetadata record = records.get(i);
            if (record.index() <= state.commit() && terms.holds(record.id())) {
                try (SnapshotStore.Source source = snapshots.open(group, record.id())) {
                    return source.metadata();
                } catch (StorageException | IOException e) {
                    lost = String.valueOf(e.getMessage());
                    // Omit the exception's advice to restore the file, which applies only if there is no fallback.
                    LOG.warn(
                            "skipping the unreadable snapshot at {}: {}",
                            record.index(),
                            Objects.requireNonNullElse(e.getCause(), e).toString());
                }
            }
        }
        if (terms.baseIndex() > 0) {
            throw new StorageException("group " + group + " has its log from index " + (terms.baseIndex() + 1)
                    + " on, and no intact snapshot that precedes it: " + lost + ". Restore the snapshot's file; "
                    + RaftLogDatabase.REJOIN);
        }
        return SnapshotMetadata.EMPTY;
    }

    private GroupLogState.History history(long group, long number, EntryId base) throws StorageException {
        Optional<byte[]> last = database.last(
                LogKeyEncoder.entry(group, number, base.index() + 1),
                LogKeyEncoder.entry(group, number, LogKeyEncoder.BEHIND_INDEXES));
        long lastIndex = last.isEmpty() ? base.index() : LogKeyEncoder.number(last.get(), 2);
        List<EntryId> firsts = new ArrayList<>(List.of(base));
        if (last.isPresent()) {
            EntryId end = new EntryId(term(group, number, lastIndex), lastIndex);
            addFirsts(group, number, base, end, firsts);
        }
        return new GroupLogState.History(number, TermIndex.of(firsts, lastIndex));
    }

    /**
     * Finds the log entries at which a new term begins, between {@code from} (exclusive) and {@code to} (inclusive),
     * and adds them to {@code firsts}. Terms never decrease along the log, so a binary search finds these entries.
     */
    private void addFirsts(long group, long history, EntryId from, EntryId to, List<EntryId> firsts)
            throws StorageException {
        if (from.term() == to.term()) {
            return;
        }
        if (from.index() + 1 == to.index()) {
            firsts.add(to);
            return;
        }
        long middle = from.index() + (to.index() - from.index()) / 2;
        EntryId between = new EntryId(term(group, history, middle), middle);
        addFirsts(group, history, from, between, firsts);
        addFirsts(group, history, between, to, firsts);
    }

    private long term(long group, long history, long index) throws StorageException {
        Optional<byte[]> entry = database.get(LogKeyEncoder.entry(group, history, index));
        if (entry.isEmpty()) {
            throw database.damaged("entry " + index + " of group " + group + " is missing");
        }
        return decode(EtcdCodec.INSTANCE.entries(), entry.get()).term();
    }

    private <T> T decode(ProtobufCodec<T> codec, byte[] bytes) throws StorageException {
        try {
            return codec.decode(bytes);
        } catch (CodecException e) {
            throw database.damaged(String.valueOf(e.getMessage()));
        }
    }
}
