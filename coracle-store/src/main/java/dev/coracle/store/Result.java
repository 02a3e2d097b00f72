package dev.coracle.store;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What an {@link Op} of the same name gave. */
public sealed interface Result {
    /** The store's revision after the operation. */
    long revision();

    /**
     * Keys that were read.
     *
     * @param count the number of keys in the span, before filters and the limit
     * @param more whether the limit has cut entries off
     */
    record Get(long revision, List<KeyValue> entries, long count, boolean more) implements Result {
        /** Copies the list. */
        public Get {
            entries = List.copyOf(entries);
        }

        /** The first entry, if there is one. */
        public Optional<KeyValue> first() {
            return entries.isEmpty() ? Optional.empty() : Optional.of(entries.get(0));
        }
    }

    /**
     * A key that was set.
     *
     * @param previous the entry that was replaced, if there was one and it was asked for
     */
    record Put(long revision, @Nullable KeyValue previous) implements Result {}

    /**
     * Keys that were deleted.
     *
     * @param previous the deleted entries, if they were asked for
     */
    record Delete(long revision, long count, List<KeyValue> previous) implements Result {
        /** Copies the list. */
        public Delete {
            previous = List.copyOf(previous);
        }
    }

    /** A number that was changed, with its new value. */
    record Add(long revision, long value) implements Result {}

    /**
     * A transaction that ran.
     *
     * @param succeeded whether all conditions held
     * @param results one for each operation of the list that ran
     */
    record Txn(long revision, boolean succeeded, List<Result> results) implements Result {
        /** Copies the list. */
        public Txn {
            results = List.copyOf(results);
        }
    }
}
