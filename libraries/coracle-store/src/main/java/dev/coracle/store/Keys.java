package dev.coracle.store;

import dev.coracle.Consistency;
import dev.coracle.RaftException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The store's low-level key-value and lease API, which follows etcd's data model. Locks, maps and counters are built on
 * it. Every request that changes keys increments the store's revision. Requests are linearizable by default, and a change is
 * applied only once, even if it is retried internally. Concurrent requests take effect in any order.
 *
 * <p>Futures complete within the request timeout. They fail with a {@link StoreException} if the store rejects the
 * request, and with a {@link RaftException} if the cluster is unavailable.
 *
 * <p>Callbacks run on Coracle's thread pool, and may block. A blocked callback can delay other callbacks and dependent
 * futures, but not the store, or {@code get}, {@code join} and {@code isDone} on the returned futures.
 */
public interface Keys {
    /**
     * Returns a view whose {@link #get} has the given consistency. Transactions, leases and watches are not affected.
     *
     * <p>A {@link Consistency#STALE} get works without a majority. It may miss this process's own changes, may return an
     * older revision than an earlier get, and may reject an existing revision as a future one.
     */
    default Keys withConsistency(Consistency consistency) {
        Objects.requireNonNull(consistency, "consistency");
        return this;
    }

    /**
     * Reads a key or a range of keys. If the result is sorted by ascending key, it is fetched in several pages that all
     * reflect the same revision, and the request timeout applies to each page. A result in any other order is limited
     * to 8 MiB.
     *
     * @return a future that completes with the matching entries
     */
    CompletableFuture<Result.Get> get(Op.Get get);

    /**
     * Sets the value of a key.
     *
     * @return a future that completes with the new revision, and the previous entry if it was requested
     */
    CompletableFuture<Result.Put> put(Op.Put put);

    /**
     * Deletes a key or a range of keys.
     *
     * @return a future that completes with the revision and the number of deleted keys
     */
    CompletableFuture<Result.Delete> delete(Op.Delete delete);

    /**
     * Runs a transaction atomically. Its results are limited to 8 MiB. A read-only transaction is not written to the
     * Raft log.
     *
     * @return a future that completes with whether the conditions held, and the results of the operations that ran
     */
    CompletableFuture<Result.Txn> txn(Op.Txn txn);

    /**
     * Discards the history before the given revision. The store also compacts its history automatically.
     *
     * @return a future that completes with the store's current revision
     */
    CompletableFuture<Long> compact(long revision);

    /**
     * Creates a lease that expires after the given time to live, unless it is renewed.
     *
     * @return a future that completes with the new lease
     * @throws IllegalArgumentException if the TTL is not positive, or is longer than 9,000,000,000 seconds
     */
    CompletableFuture<Lease> grant(Duration ttl);

    /**
     * Renews a lease, so that it lasts for at least its full TTL from the time of this call.
     *
     * @return a future that completes with the renewed lease
     */
    CompletableFuture<Lease> renew(long lease);

    /**
     * Revokes a lease, which deletes all keys attached to it.
     *
     * @return a future that completes with the store's revision after the revocation
     */
    CompletableFuture<Long> revoke(long lease);

    /**
     * Looks up a lease by its ID.
     *
     * @return a future that completes with the lease, including its attached keys
     */
    CompletableFuture<Lease> lease(long lease);

    /**
     * Watches a key or a range of keys for changes. The listener receives every event exactly once and in order. Each
     * call delivers the events of one revision, in which {@link Event#previous} is always null. The watch fails with
     * {@link StoreException.Kind#COMPACTED} if the events that it needs have been compacted, or if the cluster was
     * restored.
     *
     * @param fromRevision the first revision to report, greater than 0; usually the revision of a preceding read plus
     *     one
     * @return the subscription; close it to stop watching
     * @throws IllegalArgumentException if the span is empty or the revision is not positive
     */
    Watch watch(Span span, long fromRevision, Consumer<List<Event>> listener);
}
