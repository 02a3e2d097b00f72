package dev.coracle.store;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The result of an {@link Op}. Each kind of operation has a result type with the same name. */
public sealed interface Result {
    /** Returns the store's revision after the operation. */
    long revision();

    /**
     * The result of reading keys.
     *
     * @param count the number of keys in the span, before filters and the limit are applied
     * @param more whether entries were omitted because of the limit
     */
    record Get(long revision, List<KeyValue> entries, long count, boolean more) implements Result {
        /** Creates a result with an unmodifiable copy of the entries. */
        public Get {
            entries = List.copyOf(entries);
        }

        /** Returns the first entry that was read, or an empty optional if no key matched. */
        public Optional<KeyValue> first() {
            return entries.isEmpty() ? Optional.empty() : Optional.of(entries.get(0));
        }
    }

    /**
     * The result of setting a key.
     *
     * @param previous the replaced entry, or null if there was none or it was not requested
     */
    record Put(long revision, @Nullable KeyValue previous) implements Result {}

    /**
     * The result of deleting keys.
     *
     * @param previous the deleted entries, if they were requested
     */
    record Delete(long revision, long count, List<KeyValue> previous) implements Result {
        /** Creates a result with an unmodifiable copy of the deleted entries. */
        public Delete {
            previous = List.copyOf(previous);
        }
    }

    /** The result of adding to a numeric key, with the key's new value. */
    record Add(long revision, long value) implements Result {}

    /**
     * The result of a transaction.
     *
     * @param succeeded whether all conditions held, so that the success branch ran
     * @param results the result of each operation in the branch that ran
     */
    record Txn(long revision, boolean succeeded, List<Result> results) implements Result {
        /** Creates a transaction result with an unmodifiable copy of the list. */
        public Txn {
            results = List.copyOf(results);
        }
    }
}
