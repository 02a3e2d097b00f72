package dev.coracle.wal.shared;

import dev.coracle.node.storage.TermIndex;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The consecutive log entries of one Raft group. The older entries are in the group's files, and the newer ones are in
 * memory. This class is not thread-safe.
 */
final class GroupLogEntries {
    /**
     * The terms of the entries. They start with the term of the base entry, which directly precedes the first readable
     * entry.
     */
    private final TermIndex terms;

    /**
     * The files that hold the older entries, in index order and without gaps. The list is immutable. The files contain
     * only committed entries, and each contains at least one entry that has not been compacted.
     */
    private List<EntryFileMetadata> files;

    /** The newest entries, which have not been moved to a file and are held in memory. */
    private List<Entry> tail;

    GroupLogEntries(EntryId base) {
        this(new TermIndex(base), List.of(), List.of());
    }

    GroupLogEntries(TermIndex terms, List<EntryFileMetadata> files, List<Entry> tail) {
        this.terms = terms;
        this.files = List.copyOf(files);
        this.tail = new ArrayList<>(tail);
    }

    GroupLogEntries copy() {
        return new GroupLogEntries(TermIndex.of(terms.toList(), lastIndex()), files, tail);
    }

    TermIndex terms() {
        return terms;
    }

    List<EntryFileMetadata> files() {
        return files;
    }

    List<Entry> tail() {
        return tail;
    }

    long baseIndex() {
        return terms.baseIndex();
    }

    long lastIndex() {
        return terms.lastIndex();
    }

    /** Returns the index of the first entry in memory, or of the next entry if there is none. */
    long tailIndex() {
        return lastIndex() - tail.size() + 1;
    }

    /** Returns the in-memory entries up to and including the given index. */
    List<Entry> tailUpTo(long index) {
        return tail.subList(0, (int) Math.max(0, index + 1 - tailIndex()));
    }

    /** Appends an entry, replacing any entries from its index on. The replaced entries must all be in memory. */
    void append(Entry entry) {
        if (entry.index() <= lastIndex()) {
            tail.subList((int) (entry.index() - tailIndex()), tail.size()).clear();
        }
        tail.add(entry);
        terms.append(entry.index(), entry.term());
    }

    /** Discards the entries up to the given index, which must be in this log. */
    void release(long index) {
        forgetTailUpTo(index);
        terms.compact(index);
        files = behindBase(files);
    }

    /**
     * Switches to the list of entry files that results from a background compaction, and drops the in-memory entries
     * that those files now contain.
     */
    void adopt(List<EntryFileMetadata> written) {
        files = behindBase(written);
        if (!files.isEmpty()) {
            forgetTailUpTo(files.get(files.size() - 1).last());
        }
    }

    /** Returns the file that holds an index, or null. */
    @Nullable
    EntryFileMetadata fileOf(long index) {
        if (index <= baseIndex() || index >= tailIndex()) {
            return null;
        }
        return files.stream().filter(file -> index <= file.last()).findFirst().orElseThrow();
    }

    /**
     * Returns the lowest index from which the entries before {@code high} fit into {@code bytes}; see
     * {@link dev.coracle.node.LogStore#lowestWithin}. The sizes of entries in files are estimated.
     */
    long lowestWithin(long low, long high, long bytes) {
        long left = bytes;
        long lowest = Math.min(high, lastIndex() + 1);
        for (; lowest > Math.max(low, tailIndex()); lowest--) {
            left -= FieldWriter.sizeOf(tail.get((int) (lowest - 1 - tailIndex()))) + EntryFileStore.RECORD_HEAD_BYTES;
            if (left < 0) {
                return lowest;
            }
        }
        for (int i = files.size() - 1; i >= 0; i--) {
            List<EntryFileMetadata.Span> spans = files.get(i).spans();
            for (int j = spans.size() - 1; j >= 0 && lowest > low; j--) {
                EntryFileMetadata.Span span = spans.get(j);
                long each = Math.max(1, (span.end() - span.start()) / (span.last() - span.first() + 1));
                long count = Math.max(0, lowest - span.first());
                if (count * each > left) {
                    return Math.max(low, lowest - left / each);
                }
                left -= count * each;
                lowest -= count;
            }
        }
        return low;
    }

    private List<EntryFileMetadata> behindBase(List<EntryFileMetadata> all) {
        return all.stream().filter(file -> file.last() > baseIndex()).toList();
    }

    private void forgetTailUpTo(long index) {
        int count = tailUpTo(index).size();
        if (count > 0) {
            // Copy to a new list, so that the backing array shrinks too.
            tail = new ArrayList<>(tail.subList(count, tail.size()));
        }
    }
}
