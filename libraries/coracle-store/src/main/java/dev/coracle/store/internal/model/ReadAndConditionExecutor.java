package dev.coracle.store.internal.model;

import com.google.protobuf.ByteString;
import dev.coracle.store.Compare;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/** Evaluates the reads and conditions of one request, and enforces limits on its work and on the size of its reply. */
public final class ReadAndConditionExecutor {
    /** The maximum total size of the entries in a reply that is sent to another process as one message. */
    static final long MAX_RESULT_BYTES = 8 << 20;

    /**
     * The target size of a page of entries or events, in bytes. The entry that makes a page exceed this size is the
     * page's last.
     */
    static final long PAGE_BYTES = 1 << 20;

    /** The maximum number of keys that one request may examine. */
    private static final long MAX_VISITS = 2_000_000;

    /** Comparing this many bytes of values counts as examining one key, toward a request's limit on examined keys. */
    private static final int BYTES_PER_VISIT = 256;

    /** An upper bound on an entry's size in a reply, excluding its key and value. */
    private static final int ENTRY_OVERHEAD_BYTES = 64;

    private final long maxResultBytes;
    private final long pageBytes;
    private long resultBytes;
    private long visits;

    private ReadAndConditionExecutor(long maxResultBytes, long pageBytes) {
        this.maxResultBytes = maxResultBytes;
        this.pageBytes = pageBytes;
    }

    /** Returns an evaluator whose reply must be small enough to be sent to another process as one message. */
    public static ReadAndConditionExecutor bounded() {
        return new ReadAndConditionExecutor(MAX_RESULT_BYTES, Long.MAX_VALUE);
    }

    /**
     * Returns an evaluator whose reply may have up to {@code maxResultBytes} bytes. Used for replies that stay in this
     * process.
     */
    public static ReadAndConditionExecutor local(long maxResultBytes) {
        return new ReadAndConditionExecutor(maxResultBytes, Long.MAX_VALUE);
    }

    /** Returns an evaluator that reads keys in order, and stops once it has collected one page of results. */
    public static ReadAndConditionExecutor paged() {
        return new ReadAndConditionExecutor(MAX_RESULT_BYTES, PAGE_BYTES);
    }

    /** Runs a read-only transaction, which must already be validated. */
    public Result.Txn read(StoreState state, Op.Txn txn) {
        return new StoreStateBuilder(state, 0, this).run(txn);
    }

    boolean holds(Keyspace keys, Compare condition) {
        Collection<KeyValue> found = keys.ascending(condition.span());
        if (found.isEmpty()) {
            return condition.target() != Compare.Target.VALUE && holds(condition, Long.compare(0, condition.number()));
        }
        for (KeyValue entry : found) {
            visit(Math.min(entry.value().size(), condition.value().size()));
            int order = switch (condition.target()) {
                case VERSION -> Long.compare(entry.version(), condition.number());
                case CREATE_REVISION -> Long.compare(entry.createRevision(), condition.number());
                case MOD_REVISION -> Long.compare(entry.modRevision(), condition.number());
                case VALUE -> Span.ORDER.compare(entry.value(), condition.value());
                case LEASE -> Long.compare(entry.lease(), condition.number());
            };
            if (!holds(condition, order)) {
                return false;
            }
        }
        return true;
    }

    private static boolean holds(Compare condition, int order) {
        return switch (condition.relation()) {
            case EQUAL -> order == 0;
            case GREATER -> order > 0;
            case LESS -> order < 0;
            case NOT_EQUAL -> order != 0;
        };
    }

    Result.Get get(Keyspace keys, Op.Get get, long revision) {
        boolean inKeyOrder = get.sort() == Op.Get.Sort.KEY;
        Collection<KeyValue> span = keys.range(get.span(), inKeyOrder && get.descending());
        List<KeyValue> entries = List.of();
        if (get.content() != Op.Get.Content.COUNT) {
            for (KeyValue entry : inKeyOrder ? span : sorted(span, get)) {
                visit(0);
                if (!passes(get, entry)) {
                    continue;
                }
                if ((get.limit() > 0 && entries.size() == get.limit()) || resultBytes > pageBytes) {
                    return new Result.Get(revision, entries, span.size(), true);
                }
                KeyValue shown = get.content() == Op.Get.Content.KEYS ? withoutValue(entry) : entry;
                entries = StoreStateBuilder.plus(entries, returned(shown));
            }
        }
        return new Result.Get(revision, entries, span.size(), false);
    }

    private static boolean passes(Op.Get get, KeyValue entry) {
        return get.created().contains(entry.createRevision()) && get.modified().contains(entry.modRevision());
    }

    private List<KeyValue> sorted(Collection<KeyValue> span, Op.Get get) {
        // Sorting counts toward the request's work limit, which must give the same outcome on all members. Estimate the
        // number of comparisons, because the actual number may depend on the JDK.
        long comparisons =
                get.sort() == Op.Get.Sort.VALUE ? Integer.SIZE - Integer.numberOfLeadingZeros(span.size()) : 0;
        if (comparisons == 0) {
            addVisits(span.size());
        } else {
            span.forEach(entry -> visit(comparisons * entry.value().size()));
        }
        Comparator<KeyValue> ascending = switch (get.sort()) {
            case KEY -> Comparator.comparing(KeyValue::key, Span.ORDER);
            case VERSION -> Comparator.comparingLong(KeyValue::version);
            case CREATE_REVISION -> Comparator.comparingLong(KeyValue::createRevision);
            case MOD_REVISION -> Comparator.comparingLong(KeyValue::modRevision);
            case VALUE -> Comparator.comparing(KeyValue::value, Span.ORDER);
        };
        Comparator<KeyValue> order = get.descending() ? ascending.reversed() : ascending;
        // Use the faster partial sort only if the request cannot exceed its limit on examined keys. The partial sort
        // examines keys in a different order, so a request that exceeds a limit could otherwise fail with a different
        // error than after a full sort.
        if (get.limit() > 0 && get.limit() < span.size() && visits + span.size() <= MAX_VISITS) {
            return firstPassing(span, get, order.thenComparing(KeyValue::key, Span.ORDER));
        }
        // The sort is stable, so ties stay in key order.
        List<KeyValue> sorted = new ArrayList<>(span);
        sorted.sort(order);
        return sorted;
    }

    /**
     * Returns the first {@code limit + 1} entries in the given order that pass the request's filters. This avoids a
     * full sort for the request that etcd's clients make whenever a lock gets a new holder. Entries that the filters
     * reject still count toward the limit on examined keys, exactly as with a full sort.
     */
    private List<KeyValue> firstPassing(Collection<KeyValue> span, Op.Get get, Comparator<KeyValue> order) {
        PriorityQueue<KeyValue> lastFirst = new PriorityQueue<>(order.reversed());
        List<KeyValue> skipped = new ArrayList<>();
        for (KeyValue entry : span) {
            if (!passes(get, entry)) {
                skipped.add(entry);
            } else if (lastFirst.size() <= get.limit()) {
                lastFirst.add(entry);
            } else if (order.compare(entry, lastFirst.element()) < 0) {
                lastFirst.remove();
                lastFirst.add(entry);
            }
        }
        if (lastFirst.size() > get.limit()) {
            skipped.removeIf(entry -> order.compare(entry, lastFirst.element()) > 0);
        }
        addVisits(skipped.size());
        return lastFirst.stream().sorted(order).toList();
    }

    private static KeyValue withoutValue(KeyValue entry) {
        return new KeyValue(
                entry.key(),
                ByteString.EMPTY,
                entry.createRevision(),
                entry.modRevision(),
                entry.version(),
                entry.lease());
    }

    /**
     * Adds an entry's size to the size of the reply, and returns the entry. Throws if the reply then exceeds its size
     * limit.
     */
    KeyValue returned(KeyValue entry) {
        charge(replyBytes(entry));
        return entry;
    }

    /** Returns the keys of a lease, and charges them against the reply's size limit. */
    public List<ByteString> keysOf(LeaseState lease) {
        lease.keys().forEach(key -> charge(ENTRY_OVERHEAD_BYTES + key.size()));
        return List.copyOf(lease.keys());
    }

    /** Returns an upper bound on an entry's size in a reply. */
    public static long replyBytes(KeyValue entry) {
        return (long) ENTRY_OVERHEAD_BYTES + entry.key().size() + entry.value().size();
    }

    private void charge(long bytes) {
        resultBytes += bytes;
        if (resultBytes > maxResultBytes) {
            throw new StoreException(
                    StoreException.Kind.RESULT_TOO_LARGE,
                    "result: it must not have more than " + maxResultBytes
                            + " bytes; set a limit, or read smaller spans");
        }
    }

    long visits() {
        return visits;
    }

    private void visit(long comparedBytes) {
        addVisits(1 + comparedBytes / BYTES_PER_VISIT);
    }

    private void addVisits(long count) {
        visits += count;
        if (visits > MAX_VISITS) {
            throw new StoreException(
                    StoreException.Kind.RESULT_TOO_LARGE,
                    "request: it must not look at more than " + MAX_VISITS + " keys, where each " + BYTES_PER_VISIT
                            + " bytes of compared values count as one; use smaller spans");
        }
    }
}
