package dev.coracle.store;

import com.google.protobuf.ByteString;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import dev.coracle.store.internal.model.StoreRequestValidator;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/**
 * An operation on the store's keys. Run it with {@link Keys}, either alone or as part of a {@link Txn}, to get its
 * {@link Result}.
 */
public sealed interface Op {
    /** Returns an operation that reads the entries in a span (a single key or a key range), in ascending key order. */
    static Get get(Span span) {
        return new Get(span, 0, 0, Get.Sort.KEY, false, Get.Content.ENTRIES, Get.Bounds.NONE, Get.Bounds.NONE);
    }

    /** Returns an operation that sets a key to a value, without a lease. */
    static Put put(ByteString key, ByteString value) {
        return new Put(key, value, 0, 0, false, false, false);
    }

    /** Returns an operation that sets a key to a value, without a lease. Both strings are encoded as UTF-8. */
    static Put put(String key, String value) {
        return put(LockAndMapKeyNaming.utf8("key", key), LockAndMapKeyNaming.utf8("value", value));
    }

    /** Returns an operation that deletes all keys in a span (a single key or a key range). */
    static Delete delete(Span span) {
        return new Delete(span, false);
    }

    /**
     * Returns a transaction with the given conditions and no operations. Add operations with {@link Txn#then} and
     * {@link Txn#otherwise}.
     */
    static Txn when(Compare... conditions) {
        return new Txn(List.of(conditions), List.of(), List.of());
    }

    /** Returns a transaction that runs the given operations atomically and unconditionally. */
    static Txn all(Op... operations) {
        return new Txn(List.of(), List.of(operations), List.of());
    }

    /**
     * An operation that reads the keys in a span (a single key or a key range). The store first counts all keys in the
     * span. It then filters them by revision, sorts them, and applies the limit.
     *
     * @param revision the revision to read at, or 0 or less for the latest
     * @param limit the maximum number of entries to return, or 0 or less for no limit
     * @param created includes only keys that were created in this range of revisions
     * @param modified includes only keys that were last modified in this range of revisions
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
        /** The attribute by which a read sorts its entries. Ties are ordered by ascending key. */
        public enum Sort {
            /** Sorts entries by {@link KeyValue#key}. */
            KEY,
            /** Sorts entries by {@link KeyValue#version}. */
            VERSION,
            /** Sorts entries by {@link KeyValue#createRevision}. */
            CREATE_REVISION,
            /** Sorts entries by {@link KeyValue#modRevision}. */
            MOD_REVISION,
            /** Sorts entries by {@link KeyValue#value}. */
            VALUE
        }

        /** Selects how much of each matching entry a read returns. */
        public enum Content {
            /** Returns complete entries, with keys and values. */
            ENTRIES,
            /** Returns entries with their keys and metadata, but with empty values. */
            KEYS,
            /** Returns no entries, only the number of keys in the span. */
            COUNT
        }

        /** An inclusive range of revisions by which a read filters its entries. A bound of 0 means unbounded. */
        public record Bounds(long min, long max) {
            /** The unbounded range, which matches every revision. */
            public static final Bounds NONE = new Bounds(0, 0);

            /** Returns true if the given revision is within this range. */
            public boolean contains(long revision) {
                return revision >= min && (max == 0 || revision <= max);
            }
        }

        /** Creates a read operation. No argument may be null. */
        public Get {
            Objects.requireNonNull(span, "span");
            Objects.requireNonNull(sort, "sort");
            Objects.requireNonNull(content, "content");
            Objects.requireNonNull(created, "created");
            Objects.requireNonNull(modified, "modified");
        }

        /** Returns a copy of this read for a different span of keys. */
        public Get withSpan(Span value) {
            return new Get(value, revision, limit, sort, descending, content, created, modified);
        }

        /**
         * Returns a copy of this read that sees the store as of the given revision, which must not have been compacted.
         */
        public Get atRevision(long value) {
            return new Get(span, value, limit, sort, descending, content, created, modified);
        }

        /** Returns a copy of this read that returns at most the given number of entries. */
        public Get withLimit(long value) {
            return new Get(span, revision, value, sort, descending, content, created, modified);
        }

        /**
         * Returns a copy of this read that sorts by the given attribute, in descending order if {@code reversed} is
         * true.
         */
        public Get sortedBy(Sort target, boolean reversed) {
            return new Get(span, revision, limit, target, reversed, content, created, modified);
        }

        /** Returns a copy of this read that returns complete entries, only keys, or only a count. */
        public Get withContent(Content value) {
            return new Get(span, revision, limit, sort, descending, value, created, modified);
        }
    }

    /**
     * An operation that sets a key's value and lease.
     *
     * @param lease the ID of the lease to attach the key to, or 0 for none
     * @param ttlMillis the key's time to live in milliseconds, or 0 for none. The store creates a lease just for this
     *     key, and removes that lease as soon as the key is no longer attached to it
     * @param keepValue whether to keep the current value, in which case the key must exist
     * @param keepLease whether to keep the current lease, in which case the key must exist
     * @param returnsPrevious whether the result includes the replaced entry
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
        /** Creates a put operation. The key and value must not be null. */
        public Put {
            Objects.requireNonNull(key, "key");
            Objects.requireNonNull(value, "value");
        }

        /**
         * Returns a copy of this put that attaches the key to a lease, so that the key is deleted when the lease ends.
         */
        public Put withLease(long id) {
            return new Put(key, value, id, ttlMillis, keepValue, keepLease, returnsPrevious);
        }

        /**
         * Returns a copy of this put whose key expires after the given time to live, and never earlier.
         *
         * @throws IllegalArgumentException if the TTL is not positive, or is longer than 9,000,000,000 seconds
         */
        public Put withTtl(Duration ttl) {
            return new Put(
                    key,
                    value,
                    lease,
                    StoreRequestValidator.ttlMillis("ttl", ttl),
                    keepValue,
                    keepLease,
                    returnsPrevious);
        }

        /** Returns a copy of this put whose result includes the replaced entry. */
        public Put withPrevious() {
            return new Put(key, value, lease, ttlMillis, keepValue, keepLease, true);
        }
    }

    /**
     * An operation that deletes all keys in a span (a single key or a key range).
     *
     * @param returnsPrevious whether the result includes the deleted entries
     */
    record Delete(Span span, boolean returnsPrevious) implements Op {
        /** Creates a delete operation. The span must not be null. */
        public Delete {
            Objects.requireNonNull(span, "span");
        }
    }

    /**
     * An operation that adds an amount to a key whose value is a {@code long} in decimal notation. A missing key counts
     * as 0, and an existing key keeps its lease.
     */
    record Add(ByteString key, long delta) implements Op {
        /** Creates an add operation. The key must not be null. */
        public Add {
            Objects.requireNonNull(key, "key");
        }
    }

    /**
     * A transaction that atomically runs the {@code success} operations if all conditions hold, and the {@code failure}
     * operations otherwise. All changes share one revision, and an error rolls them all back. Conditions, including
     * nested ones, see the state before the transaction, whereas each operation sees the effects of earlier operations.
     *
     * <p>Each of the three lists may have up to 128 elements. In a nested transaction, that limit is reduced by the
     * lengths of the enclosing lists. A transaction must not put a key that another of its executed operations puts or
     * deletes.
     */
    record Txn(List<Compare> conditions, List<Op> success, List<Op> failure) implements Op {
        /** Creates a transaction with unmodifiable copies of the lists. */
        public Txn {
            conditions = List.copyOf(conditions);
            success = List.copyOf(success);
            failure = List.copyOf(failure);
        }

        /** Returns a copy of this transaction that runs the given operations if all conditions hold. */
        public Txn then(Op... operations) {
            return new Txn(conditions, List.of(operations), failure);
        }

        /** Returns a copy of this transaction that runs the given operations if any condition fails. */
        public Txn otherwise(Op... operations) {
            return new Txn(conditions, success, List.of(operations));
        }
    }
}
