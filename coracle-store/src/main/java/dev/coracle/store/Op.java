package dev.coracle.store;

import com.google.protobuf.ByteString;
import dev.coracle.store.internal.model.Names;
import dev.coracle.store.internal.model.Validation;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/** An operation on keys. {@link Keys} runs it, alone or as a part of a {@link Txn}, and gives its {@link Result}. */
public sealed interface Op {
    /** Reads the keys of a span, in ascending order. */
    static Get get(Span span) {
        return new Get(span, 0, 0, Get.Sort.KEY, false, Get.Content.ENTRIES, Get.Bounds.NONE, Get.Bounds.NONE);
    }

    /** Sets a key, without a lease. */
    static Put put(ByteString key, ByteString value) {
        return new Put(key, value, 0, 0, false, false, false);
    }

    /** Sets a key to a text, both as UTF-8. */
    static Put put(String key, String value) {
        return put(Names.utf8("key", key), Names.utf8("value", value));
    }

    /** Deletes the keys of a span. */
    static Delete delete(Span span) {
        return new Delete(span, false);
    }

    /** Begins a transaction with its conditions. */
    static Txn when(Compare... conditions) {
        return new Txn(List.of(conditions), List.of(), List.of());
    }

    /** A transaction without conditions. */
    static Txn all(Op... operations) {
        return when().then(operations);
    }

    /**
     * Reads keys. The span is counted, filtered by revisions, sorted and limited, in this order.
     *
     * @param revision the revision to read, or 0 or less for the newest
     * @param limit the most entries to return, or 0 or less for all
     * @param created the create revisions that pass
     * @param modified the mod revisions that pass
     */
    record Get(
            Span span,
            long revision,
            long limit,
            Sort sort,
            boolean descending,
            Content content,
            Bounds created,
            Bounds modified)
            implements Op {
        /** What entries are sorted by. Ties ascend by key. */
        public enum Sort {
            /** {@link KeyValue#key}. */
            KEY,
            /** {@link KeyValue#version}. */
            VERSION,
            /** {@link KeyValue#createRevision}. */
            CREATE_REVISION,
            /** {@link KeyValue#modRevision}. */
            MOD_REVISION,
            /** {@link KeyValue#value}. */
            VALUE
        }

        /** What is returned. */
        public enum Content {
            /** Whole entries. */
            ENTRIES,
            /** Entries with empty values. */
            KEYS,
            /** Only the number of keys in the span. */
            COUNT
        }

        /** The revisions from {@code min} to {@code max}, where 0 is no bound. */
        public record Bounds(long min, long max) {
            /** All revisions. */
            public static final Bounds NONE = new Bounds(0, 0);

            /** Whether a revision lies within. */
            public boolean contains(long revision) {
                return revision >= min && (max == 0 || revision <= max);
            }
        }

        /** Refuses null. */
        public Get {
            Objects.requireNonNull(span, "span");
            Objects.requireNonNull(sort, "sort");
            Objects.requireNonNull(content, "content");
            Objects.requireNonNull(created, "created");
            Objects.requireNonNull(modified, "modified");
        }

        /** The same for another span. */
        public Get withSpan(Span value) {
            return new Get(value, revision, limit, sort, descending, content, created, modified);
        }

        /** The same as of an earlier revision, which must not be compacted. */
        public Get atRevision(long value) {
            return new Get(span, value, limit, sort, descending, content, created, modified);
        }

        /** The same with a limit. */
        public Get withLimit(long value) {
            return new Get(span, revision, value, sort, descending, content, created, modified);
        }

        /** The same in another order. */
        public Get sortedBy(Sort target, boolean reversed) {
            return new Get(span, revision, limit, target, reversed, content, created, modified);
        }

        /** The same with other content. */
        public Get withContent(Content value) {
            return new Get(span, revision, limit, sort, descending, value, created, modified);
        }
    }

    /**
     * Sets a key's value and its lease.
     *
     * @param lease the lease to attach the key to, or 0
     * @param ttlMillis if not 0, the key gets a lease of its own for so long, which ends early when the key leaves it
     * @param keepValue whether the value stays; the key must exist
     * @param keepLease whether the lease stays; the key must exist
     * @param returnsPrevious whether the result has the entry that was replaced
     */
    record Put(
            ByteString key,
            ByteString value,
            long lease,
            long ttlMillis,
            boolean keepValue,
            boolean keepLease,
            boolean returnsPrevious)
            implements Op {
        /** Refuses null. */
        public Put {
            Objects.requireNonNull(key, "key");
            Objects.requireNonNull(value, "value");
        }

        /** The same for a key that is deleted when a lease ends. */
        public Put withLease(long id) {
            return new Put(key, value, id, ttlMillis, keepValue, keepLease, returnsPrevious);
        }

        /**
         * The same for a key that is deleted after a time, and never earlier.
         *
         * @throws IllegalArgumentException if the time is not positive, or longer than 9,000,000,000 seconds
         */
        public Put withTtl(Duration ttl) {
            return new Put(key, value, lease, Validation.ttlMillis("ttl", ttl), keepValue, keepLease, returnsPrevious);
        }

        /** The same with the replaced entry in its result. */
        public Put withPrevious() {
            return new Put(key, value, lease, ttlMillis, keepValue, keepLease, true);
        }
    }

    /**
     * Deletes the keys of a span.
     *
     * @param returnsPrevious whether the result has the deleted entries
     */
    record Delete(Span span, boolean returnsPrevious) implements Op {
        /** Refuses null. */
        public Delete {
            Objects.requireNonNull(span, "span");
        }
    }

    /** Adds to a key whose value is a decimal {@code long}. An absent key counts as 0, and a lease stays. */
    record Add(ByteString key, long delta) implements Op {
        /** Refuses null. */
        public Add {
            Objects.requireNonNull(key, "key");
        }
    }

    /**
     * Runs one of two lists of operations, in one revision. All conditions, nested ones too, see the state before the
     * transaction, and operations see earlier ones. An error changes nothing. No list may be longer than 128, less the length
     * of the lists around it, and no key may be put that another operation of the same run puts or deletes.
     */
    record Txn(List<Compare> conditions, List<Op> success, List<Op> failure) implements Op {
        /** Copies the lists. */
        public Txn {
            conditions = List.copyOf(conditions);
            success = List.copyOf(success);
            failure = List.copyOf(failure);
        }

        /** The same with the operations that run if all conditions hold. */
        public Txn then(Op... operations) {
            return new Txn(conditions, List.of(operations), failure);
        }

        /** The same with the operations that run if a condition fails. */
        public Txn otherwise(Op... operations) {
            return new Txn(conditions, success, List.of(operations));
        }
    }
}
