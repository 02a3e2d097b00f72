package dev.coracle.store.internal.member;

import com.google.protobuf.ByteString;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.Keyspace;
import dev.coracle.store.internal.model.RevisionHistory;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds keys in a lock's queue by the revision at which they were created, in logarithmic time. Thread-safe.
 *
 * <p>The index is a cache that only lookups maintain, so it costs the state machine's thread nothing. The first lookup
 * in a long queue sorts the queue. Each later lookup updates that order from the key changes since the previous lookup.
 */
public final class LockQueueIndex {
    /** The maximum length of a queue that is searched without an index. */
    static final int SHORT_KEYS = 32;

    /** The maximum total number of indexed keys. Each takes 64 bytes. */
    private static final int MAX_KEYS = 65_536;

    /** The interval between cleanups. A lock queue's index is dropped if it was not used between two cleanups. */
    private static final long SWEEP_NANOS = TimeUnit.SECONDS.toNanos(15);

    private record Place(long createRevision, ByteString key) {
        static final Comparator<Place> ORDER =
                Comparator.comparingLong(Place::createRevision).thenComparing(Place::key, Span.ORDER);

        Place(KeyValue entry) {
            this(entry.createRevision(), entry.key());
        }
    }

    /** The keys of one lock's queue at one store revision, oldest first. */
    private static final class Order {
        final NavigableSet<Place> places = new TreeSet<>(Place.ORDER);
        long revision;
        boolean usedSinceSweep;
    }

    private final Supplier<RevisionHistory> newest;

    /**
     * The sorted index of each lock queue, least recently used first. An index is taken out of this map while it is
     * being updated. If an {@link Error} interrupts the update, the half-updated index is therefore discarded.
     */
    private final Map<Span, Order> orders = new LinkedHashMap<>();

    /** An upper bound on the total number of store keys in all indexes in {@link #orders}. */
    private int indexedKeys;

    private long sweptNanos;
    private long visits;

    LockQueueIndex(Supplier<RevisionHistory> newest, long nowNanos) {
        this.newest = newest;
        sweptNanos = nowNanos;
    }

    /**
     * Returns the oldest key of a lock's queue at the given revision, or null if the queue is empty. Among keys created
     * at the same revision, returns the lowest.
     */
    public @Nullable KeyValue first(RevisionHistory history, long revision, Span queue) {
        return find(history, revision, queue, true, Long.MAX_VALUE);
    }

    /**
     * Returns the predecessor of a key in a lock's queue, or null if there is none. The predecessor is the newest of
     * the keys that were created before {@code createRevision}. Each waiter watches only its predecessor, so releasing
     * a lock wakes only one waiter.
     */
    public @Nullable KeyValue before(RevisionHistory history, long revision, Span queue, long createRevision) {
        return find(history, revision, queue, false, createRevision);
    }

    /** Returns the total number of keys and events that lookups have examined. */
    synchronized long visits() {
        return visits;
    }

    /** Returns the oldest or the newest of the keys that were created before revision {@code limit}. */
    private @Nullable KeyValue find(RevisionHistory history, long revision, Span queue, boolean oldest, long limit) {
        Keyspace keys = history.keysAt(revision, queue);
        Collection<KeyValue> entries = keys.ascending(queue);
        if (entries.size() <= SHORT_KEYS || entries.size() > MAX_KEYS) {
            return scan(entries, oldest ? Place.ORDER : Place.ORDER.reversed(), limit);
        }
        synchronized (this) {
            NavigableSet<Place> places = orderAt(history, revision, queue, entries).places;
            Place found = oldest ? places.first() : places.lower(new Place(limit, ByteString.EMPTY));
            return found == null ? null : Objects.requireNonNull(keys.get(found.key), "an indexed key is absent");
        }
    }

    private static @Nullable KeyValue scan(Collection<KeyValue> entries, Comparator<Place> order, long limit) {
        return entries.stream()
                .filter(entry -> entry.createRevision() < limit)
                .min(Comparator.comparing(Place::new, order))
                .orElse(null);
    }

    private Order orderAt(RevisionHistory history, long revision, Span queue, Collection<KeyValue> entries) {
        Order order = orders.remove(queue);
        indexedKeys -= order == null ? 0 : order.places.size();
        // Update the cached index to the requested revision, or rebuild the index if that fails. The update needs the
        // events between the two revisions. If another thread has advanced the index beyond the caller's history, take
        // those events from the store's latest history.
        if (order == null
                || !move(order, order.revision > history.newest() ? newest.get() : history, revision, queue)) {
            order = new Order();
            for (KeyValue entry : entries) {
                order.places.add(new Place(entry));
            }
            visits += entries.size();
        }
        order.revision = revision;
        order.usedSinceSweep = true;
        indexedKeys += order.places.size();
        for (Iterator<Order> eldest = orders.values().iterator(); indexedKeys > MAX_KEYS && eldest.hasNext(); ) {
            indexedKeys -= eldest.next().places.size();
            eldest.remove();
        }
        orders.put(queue, order);
        return order;
    }

    /**
     * Updates a lock queue's index to the target revision by replaying events. Returns false if those events have been
     * compacted, or if rebuilding the index is cheaper. In both cases, the caller must discard the index.
     */
    private boolean move(Order order, RevisionHistory history, long target, Span queue) {
        long low = Math.min(order.revision, target);
        long high = Math.max(order.revision, target);
        if (low < history.oldest() || high > history.newest()) {
            return false;
        }
        long maxVisits = visits + 4L * order.places.size();
        Keyspace before = history.keysAt(order.revision, queue);
        Keyspace after = history.keysAt(target, queue);
        for (long revision = low + 1; revision <= high; revision++) {
            for (Event event : history.eventsAt(revision)) {
                if (++visits > maxVisits) {
                    return false;
                }
                ByteString key = event.entry().key();
                if (queue.contains(key)) {
                    replace(order, before.get(key), after.get(key));
                }
            }
        }
        return true;
    }

    private static void replace(Order order, @Nullable KeyValue old, @Nullable KeyValue current) {
        if (old != null) {
            order.places.remove(new Place(old));
        }
        if (current != null) {
            order.places.add(new Place(current));
        }
    }

    /** Periodically drops the index of each lock queue that has not been used since the previous sweep. */
    synchronized void sweep(long nowNanos) {
        if (nowNanos - sweptNanos >= SWEEP_NANOS) {
            orders.values().removeIf(order -> !order.usedSinceSweep);
            orders.values().forEach(order -> order.usedSinceSweep = false);
            indexedKeys = orders.values().stream()
                    .mapToInt(order -> order.places.size())
                    .sum();
            sweptNanos = nowNanos;
        }
    }
}
