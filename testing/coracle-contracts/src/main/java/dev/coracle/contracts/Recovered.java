package dev.coracle.contracts;

import dev.coracle.node.LogStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.TermIndex;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;

/**
 * The state that a log store recovers for a group, together with all its entries.
 *
 * @param hardState the recovered hard state
 * @param snapshot the snapshot after which the log begins
 * @param entries the entries that follow the snapshot
 */
public record Recovered(HardState hardState, SnapshotMetadata snapshot, List<Entry> entries) {
    /** Recovers a group from a store, and reads all its entries. */
    public static Recovered of(LogStore store, long group) throws StorageException {
        return read(store, group, store.recover(group));
    }

    /**
     * Reads the entries that follow the snapshot in {@code found}, the result of recovering a group. Also checks them
     * against the terms in {@code found}.
     */
    public static Recovered read(LogStore store, long group, LogStore.Recovered found) throws StorageException {
        List<Entry> entries = entries(store, group, found.snapshot().index() + 1, found.lastIndex());
        List<EntryId> terms = new ArrayList<>(List.of(found.snapshot().id()));
        for (Entry entry : entries) {
            if (entry.term() != terms.get(terms.size() - 1).term()) {
                terms.add(entry.id());
            }
        }
        if (!terms.equals(found.terms())) {
            throw new AssertionError("terms " + found.terms() + ", and those of the entries are " + terms);
        }
        retained(store, group, found);
        return new Recovered(found.hardState(), found.snapshot(), List.copyOf(entries));
    }

    /**
     * Returns the entries that the store still keeps although the snapshot covers them. Also checks that these entries
     * agree with the snapshot and with the terms that the store reports.
     */
    static List<Entry> retained(LogStore store, long group, LogStore.Recovered found) throws StorageException {
        List<EntryId> offered = store.retainedTerms(group);
        EntryId snapshot = found.snapshot().id();
        if (offered.isEmpty() || offered.get(0).index() >= snapshot.index()) {
            return List.of();
        }
        TermIndex terms = TermIndex.of(offered, found.lastIndex());
        if (!terms.holds(snapshot) || !terms.listBehind(snapshot).equals(found.terms())) {
            throw new AssertionError("the retained terms " + offered + " do not lead to " + found.terms());
        }
        List<Entry> entries = entries(store, group, terms.baseIndex() + 1, snapshot.index());
        for (Entry entry : entries) {
            if (!terms.holds(entry.id())) {
                throw new AssertionError("entry " + entry.id() + " contradicts the retained terms " + offered);
            }
        }
        return entries;
    }

    private static List<Entry> entries(LogStore store, long group, long first, long last) throws StorageException {
        List<Entry> entries = new ArrayList<>();
        long next = first;
        while (next <= last) {
            // Read in small pages, so that every test also exercises paging.
            List<Entry> page = store.read(group, next, last + 1, 500);
            for (Entry entry : page) {
                if (entry.index() != next) {
                    throw new AssertionError("entry " + entry.index() + " read instead of " + next);
                }
                next++;
            }
            if (page.isEmpty()) {
                throw new AssertionError("entry " + next + " of " + last + " is not there");
            }
            entries.addAll(page);
        }
        return entries;
    }
}
