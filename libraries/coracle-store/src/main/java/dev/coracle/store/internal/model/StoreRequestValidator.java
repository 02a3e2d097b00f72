package dev.coracle.store.internal.model;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.StoreException.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/** Validates requests, independently of the state. The checks throw a {@link StoreException} for an invalid request. */
public final class StoreRequestValidator {
    /**
     * The maximum number of conditions or operations in one list of a transaction. It also limits the nesting depth.
     */
    public static final int MAX_OPERATIONS = 128;

    public static final long MAX_TTL_MILLIS = 9_000_000_000_000L;

    /**
     * The maximum size of a stored key. It is smaller than the maximum request size, because a paged read sends the
     * last key of a page in its request for the next page.
     */
    private static final int MAX_KEY_BYTES = 1 << 20;

    private static final int MAX_ADVERTISED_CHARS = 4096;
    private static final int MAX_ADVERTISED_MEMBERS = 256;

    /** The keys that an operation may put, and the spans that it may delete. */
    private record Writes(List<ByteString> puts, List<Span> deletes) {
        static Writes none() {
            return new Writes(new ArrayList<>(), new ArrayList<>());
        }
    }

    private StoreRequestValidator() {}

    /**
     * Validates a TTL argument, and returns it in milliseconds, rounded up. Throws {@link IllegalArgumentException} if
     * it is out of range.
     */
    public static long ttlMillis(String field, Duration ttl) {
        if (ttl.isNegative() || ttl.isZero() || ttl.compareTo(Duration.ofMillis(MAX_TTL_MILLIS)) > 0) {
            throw new IllegalArgumentException(
                    field + ": " + ttl + " must be greater than 0 and at most 9,000,000,000 seconds");
        }
        return ttl.plusNanos(999_999).toMillis();
    }

    public static void check(Request request) {
        if (request instanceof Request.Write write) {
            check(write.txn());
        } else if (request instanceof Request.Read read) {
            check(read.txn());
            require(!mayWrite(read.txn()), Kind.INVALID, "transaction: a read must not put, delete or add");
        } else if (request instanceof Request.Page page) {
            checkKey(page.get().span().key());
        } else if (request instanceof Request.Grant grant) {
            checkTtl(grant.ttlMillis());
        } else if (request instanceof Request.Advertise advertise) {
            require(
                    advertise.text().length() <= MAX_ADVERTISED_CHARS
                            && advertise.members().size() <= MAX_ADVERTISED_MEMBERS
                            && advertise.members().contains(advertise.member()),
                    Kind.INVALID,
                    "advertisement: it must have at most " + MAX_ADVERTISED_CHARS
                            + " characters, and be of one of at most " + MAX_ADVERTISED_MEMBERS + " members");
        }
    }

    private static void check(Op.Txn txn) {
        checkOperations(txn, MAX_OPERATIONS);
        if (txn.success().size() > 1 || txn.failure().size() > 1 || isNested(txn)) {
            var unused = writesOf(txn);
        }
    }

    private static boolean isNested(Op.Txn txn) {
        return (!txn.success().isEmpty() && txn.success().get(0) instanceof Op.Txn)
                || (!txn.failure().isEmpty() && txn.failure().get(0) instanceof Op.Txn);
    }

    /**
     * Returns whether an operation, or any branch of a transaction, may write. The operation must already be validated.
     */
    public static boolean mayWrite(Op op) {
        if (op instanceof Op.Txn txn) {
            return mayWrite(txn.success()) || mayWrite(txn.failure());
        }
        return !(op instanceof Op.Get);
    }

    private static boolean mayWrite(List<Op> branch) {
        for (Op op : branch) {
            if (mayWrite(op)) {
                return true;
            }
        }
        return false;
    }

    private static void checkOperations(Op.Txn txn, int room) {
        int longest = Math.max(
                txn.conditions().size(),
                Math.max(txn.success().size(), txn.failure().size()));
        if (longest > room) {
            throw new StoreException(
                    Kind.TOO_MANY_OPERATIONS,
                    "transaction: a list of " + longest + " and the " + (MAX_OPERATIONS - room)
                            + " of the lists around it exceed " + MAX_OPERATIONS
                            + "; split the transaction, or nest less");
        }
        for (int i = 0; i < txn.conditions().size(); i++) {
            checkKey(txn.conditions().get(i).span().key());
        }
        checkOperations(txn.success(), room - longest);
        checkOperations(txn.failure(), room - longest);
    }

    private static void checkOperations(List<Op> branch, int room) {
        for (int i = 0; i < branch.size(); i++) {
            checkOperation(branch.get(i), room);
        }
    }

    private static void checkOperation(Op op, int room) {
        if (op instanceof Op.Txn txn) {
            checkOperations(txn, room);
        } else if (op instanceof Op.Get get) {
            checkKey(get.span().key());
        } else if (op instanceof Op.Delete delete) {
            checkKey(delete.span().key());
        } else if (op instanceof Op.Add add) {
            checkStoredKey(add.key());
        } else if (op instanceof Op.Put put) {
            checkStoredKey(put.key());
            require(
                    !put.keepValue() || put.value().isEmpty(),
                    Kind.VALUE_GIVEN,
                    "put: it keeps the value, and so must give none");
            require(
                    (put.keepLease() ? 1 : 0) + (put.lease() != 0 ? 1 : 0) + (put.ttlMillis() != 0 ? 1 : 0) <= 1,
                    Kind.LEASE_GIVEN,
                    "put: it must either keep the lease, or give one, or give a TTL");
            if (put.ttlMillis() != 0) {
                checkTtl(put.ttlMillis());
            }
        }
    }

    private static void checkKey(ByteString key) {
        require(!key.isEmpty(), Kind.EMPTY_KEY, "key: it must not be empty");
    }

    private static void checkStoredKey(ByteString key) {
        checkKey(key);
        if (key.size() > MAX_KEY_BYTES) {
            throw new StoreException(
                    Kind.REQUEST_TOO_LARGE, "key: " + key.size() + " bytes, must not exceed " + MAX_KEY_BYTES);
        }
    }

    private static void checkTtl(long millis) {
        if (millis <= 0 || millis > MAX_TTL_MILLIS) {
            throw new StoreException(
                    millis > 0 ? Kind.TTL_TOO_LARGE : Kind.INVALID,
                    "ttl: " + millis + " ms must be from 1 to " + MAX_TTL_MILLIS);
        }
    }

    /**
     * Returns the keys that an operation may write. Throws if one operation of a transaction puts a key that another
     * operation in the same branch also writes.
     */
    private static Writes writesOf(Op op) {
        Writes all = Writes.none();
        if (op instanceof Op.Put put) {
            all.puts.add(put.key());
        } else if (op instanceof Op.Add add) {
            all.puts.add(add.key());
        } else if (op instanceof Op.Delete delete) {
            all.deletes.add(delete.span());
        } else if (op instanceof Op.Txn txn) {
            // Only one branch runs, so the two may write the same keys.
            for (List<Op> branch : List.of(txn.success(), txn.failure())) {
                List<Writes> siblings = new ArrayList<>();
                branch.forEach(sibling -> siblings.add(writesOf(sibling)));
                if (siblings.size() > 1) {
                    checkAgainstEarlierPuts(siblings);
                    Collections.reverse(siblings);
                    // The first pass has found every conflict between two puts.
                    if (siblings.stream().anyMatch(sibling -> !sibling.deletes.isEmpty())) {
                        checkAgainstEarlierPuts(siblings);
                    }
                }
                for (Writes sibling : siblings) {
                    all.puts.addAll(sibling.puts);
                    all.deletes.addAll(sibling.deletes);
                }
            }
        }
        return all;
    }

    private static void checkAgainstEarlierPuts(List<Writes> siblings) {
        NavigableSet<byte[]> earlier = new TreeSet<>(Arrays::compareUnsigned);
        for (Writes sibling : siblings) {
            sibling.puts.forEach(key -> checkUntouched(Span.of(key), earlier));
            sibling.deletes.forEach(span -> checkUntouched(span, earlier));
            sibling.puts.forEach(key -> earlier.add(KeyBackingArrayAccessor.of(key)));
        }
    }

    private static void checkUntouched(Span span, NavigableSet<byte[]> puts) {
        byte[] found = puts.ceiling(KeyBackingArrayAccessor.of(span.key()));
        ByteString first = found == null ? null : UnsafeByteOperations.unsafeWrap(found);
        if (first != null && span.contains(first)) {
            throw new StoreException(
                    Kind.DUPLICATE_KEY,
                    "key: " + LockAndMapKeyNaming.quote(first)
                            + " is put, and also put or deleted by another operation of the transaction");
        }
    }

    private static void require(boolean holds, Kind kind, String text) {
        if (!holds) {
            throw new StoreException(kind, text);
        }
    }
}
