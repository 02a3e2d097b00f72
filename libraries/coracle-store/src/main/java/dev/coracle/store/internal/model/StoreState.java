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
 * The store's entire replicated state at one moment. Immutable, so any thread may read it, and a snapshot needs only a
 * reference.
 *
 * @param clusterId the ID of the cluster that the state belongs to, or 0 before the first {@link Request.Begin}
 * @param liveBytes the size of the current keys and leases, as counted against the size limit
 * @param live the estimated heap usage of the current keys and leases
 * @param advertisements the strings that the members have published, by member ID
 */
public record StoreState(
        long clusterId,
        RevisionHistory history,
        TreePMap<Long, LeaseState> leases,
        long liveBytes,
        HeapFootprint live,
        StoreLimits limits,
        TreePMap<Long, String> advertisements) {
    /** The fixed size that each key or lease counts against the size limit, in addition to its bytes. */
    public static final int RECORD_OVERHEAD_BYTES = 150;

    public static StoreState empty() {
        return of(
                0, RevisionHistory.of(1, false, Keyspace.EMPTY, List.of()), List.of(), StoreLimits.DEFAULTS, Map.of());
    }

    /**
     * Creates a state from the contents of a snapshot, and derives the sizes and each lease's keys.
     *
     * @param leases the leases, with empty key sets
     * @throws IllegalArgumentException if a key refers to a lease that is not in the list
     */
    public static StoreState of(
            long clusterId,
            RevisionHistory history,
            List<LeaseState> leases,
            StoreLimits limits,
            Map<Long, String> advertisements) {
        SortedMap<Long, LeaseState> byId = new TreeMap<>();
        leases.forEach(lease -> byId.put(lease.id(), lease));
        long bytes = (long) RECORD_OVERHEAD_BYTES * byId.size();
        HeapFootprint live = HeapFootprint.LEASE.times(byId.size());
        for (KeyValue entry : history.keysAt(history.newest()).ascending(Span.all())) {
            bytes += bytesOf(entry);
            live = live.plus(HeapFootprint.ofEntry(entry));
            LeaseState lease = byId.get(entry.lease());
            if (lease != null) {
                byId.put(lease.id(), lease.withKeys(lease.keys().plus(entry.key())));
            } else if (entry.lease() != 0) {
                throw new IllegalArgumentException(
                        "key " + LockAndMapKeyNaming.quote(entry.key()) + " has an unknown lease");
            }
        }
        return new StoreState(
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

    /** Returns the keys at the latest revision. */
    public Keyspace keys() {
        return history.keysAt(history.newest());
    }

    /** Returns the lease with the given ID, or throws a {@link StoreException} if it does not exist. */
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

    /** Throws a {@link StoreException} if the revision is compacted or does not exist yet. */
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

    StoreState withHistory(RevisionHistory newHistory) {
        return new StoreState(clusterId, newHistory, leases, liveBytes, live, limits, advertisements);
    }

    StoreState withLimits(StoreLimits newLimits) {
        return new StoreState(clusterId, history, leases, liveBytes, live, newLimits, advertisements);
    }

    StoreState withCluster(long newClusterId) {
        return new StoreState(newClusterId, history, leases, liveBytes, live, limits, advertisements);
    }

    StoreState withAdvertisements(SortedMap<Long, String> texts) {
        return new StoreState(clusterId, history, leases, liveBytes, live, limits, TreePMap.fromSortedMap(texts));
    }

    /** How a transaction changes the heap usage of the current keys and leases, {@link #live}. */
    public enum Growth {
        /** The transaction does not increase the heap usage of any key. */
        NONE,
        /** The transaction increases the heap usage of some keys, but frees at least as much elsewhere. */
        TRADED,
        /** The transaction increases the total heap usage. */
        NET
    }

    /**
     * Returns how a transaction would change the heap usage if it ran now. This method runs the transaction and
     * discards the changes, so it is as slow as a real write.
     *
     * @throws StoreException if the transaction would be refused for a reason other than the size limit
     */
    public Growth growthBy(Op.Txn txn) {
        StoreRequestValidator.check(new Request.Write(txn));
        StoreStateBuilder draft = new StoreStateBuilder(this, 0, ReadAndConditionExecutor.bounded());
        var unused = draft.run(txn);
        if (draft.live().atMost() > live.atMost()) {
            return Growth.NET;
        }
        return draft.events().stream().anyMatch(StoreState::grows) ? Growth.TRADED : Growth.NONE;
    }

    private static boolean grows(Event event) {
        return !event.isDeletion()
                && HeapFootprint.ofEntry(event.entry()).atMost()
                        > HeapFootprint.ofEntry(event.previous()).atMost();
    }
}
