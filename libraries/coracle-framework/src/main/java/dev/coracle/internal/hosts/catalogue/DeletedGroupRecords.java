package dev.coracle.internal.hosts.catalogue;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The catalogue's records of deleted groups. No collection is ever modified.
 *
 * @param pending the deletions that are not complete yet, by group name; these names cannot be reused
 * @param declared the names of deleted groups and shard sets that the application had declared at startup. They are
 *     remembered so that the declaration does not recreate them.
 * @param inDoubt the IDs of the deleted groups, or of the first shards of deleted sets, that may have applied messages
 *     which were still pending at their senders. Such deletions are rare, so the IDs are kept forever
 * @param epoch the number of the last {@link GroupCatalogueCommand.CancelDeletes}, or 0
 */
public record DeletedGroupRecords(
        SortedMap<String, PendingGroupDeletion> pending,
        SortedSet<String> declared,
        SortedSet<Long> inDoubt,
        long epoch) {
    static final DeletedGroupRecords NONE = new DeletedGroupRecords(
            Collections.emptySortedMap(), Collections.emptySortedSet(), Collections.emptySortedSet(), 0);

    /**
     * Returns the hosts that have yet to stop a replica of the named deleted group or shard set. Returns an empty list
     * if no deletion is pending for that name.
     */
    public List<Long> awaited(String name) {
        // '0' follows '/' in ASCII, so this range holds exactly the shards of the set.
        return Stream.concat(
                        Stream.ofNullable(pending.get(name)), pending.subMap(name + "/", name + "0").values().stream())
                .flatMap(deletion -> deletion.awaited().stream())
                .distinct()
                .sorted()
                .toList();
    }

    boolean isEmpty() {
        return pending.isEmpty() && declared.isEmpty();
    }

    /** Returns a copy with the given deletions added or replaced, and with completed deletions removed. */
    DeletedGroupRecords with(List<PendingGroupDeletion> changed) {
        SortedMap<String, PendingGroupDeletion> next = new TreeMap<>(pending);
        changed.forEach(deletion -> next.put(deletion.metadata().name(), deletion));
        next.values().removeIf(PendingGroupDeletion::isComplete);
        return new DeletedGroupRecords(next, declared, inDoubt, epoch);
    }

    DeletedGroupRecords withDeclared(String name, boolean listed) {
        if (declared.contains(name) == listed) {
            return this;
        }
        SortedSet<String> next = new TreeSet<>(declared);
        if (!next.remove(name)) {
            next.add(name);
        }
        return new DeletedGroupRecords(pending, next, inDoubt, epoch);
    }

    DeletedGroupRecords withInDoubt(List<Long> ids) {
        SortedSet<Long> next = new TreeSet<>(inDoubt);
        next.addAll(ids);
        return new DeletedGroupRecords(pending, declared, next, epoch);
    }

    DeletedGroupRecords withEpochAtLeast(long next) {
        return new DeletedGroupRecords(pending, declared, inDoubt, Math.max(epoch, next));
    }

    void write(ByteWriter out) {
        out.list(pending.values(), PendingGroupDeletion::write).list(declared, (name, each) -> each.text(name));
    }

    static DeletedGroupRecords read(ByteReader in) throws MalformedException {
        List<PendingGroupDeletion> pending = in.list("deletions", PendingGroupDeletion::read);
        return new DeletedGroupRecords(
                        NONE.pending, new TreeSet<>(in.list("declared", each -> each.text("name"))), NONE.inDoubt, 0)
                .with(pending);
    }
}
