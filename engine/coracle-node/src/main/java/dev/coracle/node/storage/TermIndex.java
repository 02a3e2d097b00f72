package dev.coracle.node.storage;

import dev.coracle.raft.Check;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Maps the indexes of a log to their terms. Terms change rarely and never decrease, so only the first index of each
 * term is stored. Memory use grows with the number of terms, not of entries.
 */
public final class TermIndex {
    private static final int FIRST_CAPACITY = 8;

    /**
     * The first index of each run of entries with equal terms. A run ends where the next one starts, and the last run
     * ends at {@code lastIndex}.
     */
    private long[] starts = new long[FIRST_CAPACITY];

    private long[] terms = new long[FIRST_CAPACITY];

    private int runs;
    private long lastIndex;

    /**
     * Creates the index of an empty log.
     *
     * @param base the id of the entry before the log's first one, or term 0 and index 0 for a new log
     */
    public TermIndex(EntryId base) {
        starts[0] = base.index();
        terms[0] = base.term();
        runs = 1;
        lastIndex = base.index();
    }

    /** Returns the lowest index whose term is known. */
    public long baseIndex() {
        return starts[0];
    }

    /** Returns the highest index whose term is known. */
    public long lastIndex() {
        return lastIndex;
    }

    /** Returns the term at an index, which must lie between {@link #baseIndex} and {@link #lastIndex}. */
    public long term(long index) {
        Check.that(
                index >= starts[0] && index <= lastIndex,
                "no term is known at index %d, only from %d to %d",
                index,
                starts[0],
                lastIndex);
        return terms[runOf(index)];
    }

    private int runOf(long index) {
        if (index >= starts[runs - 1]) {
            // Fast path: nearly all lookups are for the newest term.
            return runs - 1;
        }
        int found = Arrays.binarySearch(starts, 0, runs, index);
        return found >= 0 ? found : -found - 2;
    }

    /** Records the term of an appended entry, and discards any existing entries at or after its index. */
    public void append(long index, long term) {
        Check.that(
                index > starts[0] && index <= lastIndex + 1,
                "entry %d does not continue the terms from %d to %d",
                index,
                starts[0],
                lastIndex);
        if (index <= lastIndex) {
            runs = runOf(index - 1) + 1;
        }
        lastIndex = index;
        if (terms[runs - 1] != term) {
            if (runs == starts.length) {
                starts = Arrays.copyOf(starts, 2 * runs);
                terms = Arrays.copyOf(terms, 2 * runs);
            }
            starts[runs] = index;
            terms[runs] = term;
            runs++;
        }
    }

    /**
     * Checks that the entries can be appended to this log, possibly replacing a suffix of it. Their indexes must be
     * consecutive, and their terms must not decrease.
     */
    public void requireContinuation(List<Entry> entries) {
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            long before = i == 0
                    ? Math.min(entry.index() - 1, lastIndex)
                    : entries.get(i - 1).index();
            Check.that(
                    entry.index() == before + 1 && before >= starts[0],
                    "entry %d does not continue the log from %d to %d",
                    entry.index(),
                    starts[0] + 1,
                    i == 0 ? lastIndex : before);
            long termBefore = i == 0 ? term(before) : entries.get(i - 1).term();
            Check.that(
                    entry.term() >= termBefore,
                    "entry %d has term %d, below the term %d before it",
                    entry.index(),
                    entry.term(),
                    termBefore);
        }
    }

    /** Tells whether the log contains the entry with this id, or starts directly after that entry. */
    public boolean holds(EntryId id) {
        return id.index() >= starts[0] && id.index() <= lastIndex && term(id.index()) == id.term();
    }

    /** Discards the terms before {@code index}, which becomes the new {@link #baseIndex}. */
    public void compact(long index) {
        if (index <= starts[0]) {
            return;
        }
        int run = runOf(index);
        Check.that(index <= lastIndex, "compacting up to %d is beyond the last index %d", index, lastIndex);
        System.arraycopy(starts, run, starts, 0, runs - run);
        System.arraycopy(terms, run, terms, 0, runs - run);
        runs -= run;
        starts[0] = index;
    }

    /** Returns the id of the entry at {@link #baseIndex}, followed by the id of the first entry of each later term. */
    public List<EntryId> toList() {
        List<EntryId> list = new ArrayList<>(runs);
        for (int i = 0; i < runs; i++) {
            list.add(new EntryId(terms[i], starts[i]));
        }
        return list;
    }

    /** Returns the snapshot's id, followed by the id of the first entry of each term that starts after the snapshot. */
    public List<EntryId> listBehind(EntryId snapshot) {
        List<EntryId> list = toList();
        list.removeIf(first -> first.index() <= snapshot.index());
        list.add(0, snapshot);
        return list;
    }

    /** Rebuilds a term index from the results of {@link #toList} and {@link #lastIndex}. */
    public static TermIndex of(List<EntryId> list, long lastIndex) {
        TermIndex index = new TermIndex(list.get(0));
        for (EntryId first : list.subList(1, list.size())) {
            index.lastIndex = first.index() - 1;
            index.append(first.index(), first.term());
        }
        Check.that(lastIndex >= index.lastIndex, "the last term begins at %d, behind %d", index.lastIndex, lastIndex);
        index.lastIndex = lastIndex;
        return index;
    }
}
