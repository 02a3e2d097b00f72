package dev.coracle.store.internal.model;

import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.StoreLimits;
import dev.coracle.store.StoreStatus;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * The whole replicated state at one moment. Immutable, so any thread may read it, and a snapshot only keeps a reference.
 *
 * @param clusterId the cluster that the state is bound to; 0 before the first {@link Request.Begin}
 * @param liveBytes what the newest keys and the leases count against their limit
 * @param live what they take on a heap
 * @param advertisements what the members have published, by id
 */
public record State(
        long clusterId,
        History history,
        TreePMap<Long, LeaseState> leases,
        long liveBytes,
        Footprint live,
        StoreLimits limits,
        TreePMap<Long, String> advertisements) {
    /** What a key or a lease is charged beside its bytes. */
    public static final int RECORD_OVERHEAD_BYTES = 150;

    public static State empty() {
        return of(0, History.of(1, false, Keyspace.EMPTY, List.of()), List.of(), StoreLimits.DEFAULTS, Map.of());
    }

    /**
     * A state from what a snapshot has; the rest is derived.
     *
     * @param leases without their keys
     * @throws IllegalArgumentException if a key has a lease that is not among them
     */
    public static State of(
            long clusterId,
            History history,
            List<LeaseState> leases,
            StoreLimits limits,
            Map<Long, String> advertisements) {
        SortedMap<Long, LeaseState> byId = new TreeMap<>();
        leases.forEach(lease -> byId.put(lease.id(), lease));
        long bytes = (long) RECORD_OVERHEAD_BYTES * byId.size();
        Footprint live = Footprint.LEASE.times(byId.size());
        for (KeyValue entry : history.keysAt(history.newest()).ascending(Span.all())) {
            bytes += bytesOf(entry);
            live = live.plus(Footprint.ofEntry(entry));
            LeaseState lease = byId.get(entry.lease());
            if (lease != null) {
                byId.put(lease.id(), lease.withKeys(lease.keys().plus(entry.key())));
            } else if (entry.lease() != 0) {
                throw new IllegalArgumentException("key " + Names.quote(entry.key()) + " has an unknown lease");
            }
        }
        return new State(
                clusterId, history, TreePMap.fromSortedMap(byId), bytes, live, limits, TreePMap.from(advertisements));
    }

    static long bytesOf(@Nullable KeyValue entry) {
        return entry == null
                ? 0
                : (long) RECORD_OVERHEAD_BYTES
                        + entry.key().size()
                        + entry.value().size();
    }

    public long revision() {
        return history.newest();
    }

    /** The newest keys. */
    public Keyspace keys() {
        return history.keysAt(history.newest());
    }

    /** The lease of an id, or a refusal. */
    public LeaseState lease(long id) {
        LeaseState lease = leases.get(id);
        if (lease == null) {
            throw leaseNotFound(id);
        }
        return lease;
    }

    static StoreException leaseNotFound(long id) {
        return new StoreException(
                StoreException.Kind.LEASE_NOT_FOUND,
                "lease: " + Long.toHexString(id) + " does not exist, or has ended");
    }

    /** Refuses a revision that the history does not have. */
    public void requireRevision(long revision) {
        if (revision > revision()) {
            throw new StoreException(
                    StoreException.Kind.FUTURE_REVISION,
                    "revision: " + revision + " is above the newest, " + revision());
        }
        if (revision < history.oldest()) {
            throw compacted(revision);
        }
    }

    public StoreException compacted(long revision) {
        return new StoreException(
                StoreException.Kind.COMPACTED,
                "revision: " + revision + " is compacted; the history begins at " + history.oldest()
                        + ", so read again");
    }

    public StoreStatus status() {
        return new StoreStatus(
                revision(), history.compacted(), keys().size(), leases.size(), liveBytes, history.bytes(), limits);
    }

    State withHistory(History newHistory) {
        return new State(clusterId, newHistory, leases, liveBytes, live, limits, advertisements);
    }

    State withLimits(StoreLimits newLimits) {
        return new State(clusterId, history, leases, liveBytes, live, newLimits, advertisements);
    }

    State withCluster(long newClusterId) {
        return new State(newClusterId, history, leases, liveBytes, live, limits, advertisements);
    }

    State withAdvertisements(SortedMap<Long, String> texts) {
        return new State(clusterId, history, leases, liveBytes, live, limits, TreePMap.fromSortedMap(texts));
    }

    /** What a transaction does to {@link #live}. */
    public enum Growth {
        /** No key takes more than before. */
        NONE,
        /** Some keys take more, but others take as much less. */
        TRADED,
        /** All together take more. */
        NET
    }

    /**
     * What a transaction would do if it ran now. That takes as long as applying it.
     *
     * @throws StoreException if it would be refused, for another reason than the store's limit
     */
    public Growth growthBy(Op.Txn txn) {
        Validation.check(new Request.Write(txn));
        Draft draft = new Draft(this, 0, Reader.bounded());
        var unused = draft.run(txn);
        if (draft.live().atMost() > live.atMost()) {
            return Growth.NET;
        }
        return draft.events().stream().anyMatch(State::grows) ? Growth.TRADED : Growth.NONE;
    }

    private static boolean grows(Event event) {
        return !event.isDeletion()
                && Footprint.ofEntry(event.entry()).atMost()
                        > Footprint.ofEntry(event.previous()).atMost();
    }
}
