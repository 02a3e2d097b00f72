package dev.coracle.store;

import dev.coracle.RaftException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The keys and leases below all structures, with etcd's data model. Every request that changes keys raises the store's revision
 * by one. All requests are linearizable, and a change is made once however often it must be sent. Requests that are pending at
 * the same time take effect in any order.
 *
 * <p>Futures end within the request timeout. They fail with a {@link StoreException} if the store refuses, and with a {@link
 * RaftException} if the cluster fails. Their callbacks run on Coracle's pool, and may block. That delays other callbacks and the
 * futures derived from them, but neither the store nor {@code get}, {@code join} and {@code isDone} of these futures.
 */
public interface Keys {
    /**
     * Reads keys. A result in ascending order of keys is fetched in pages at one revision, each within the request timeout.
     * Any other result may have up to 8 MiB.
     */
    CompletableFuture<Result.Get> get(Op.Get get);

    /** Sets a key. */
    CompletableFuture<Result.Put> put(Op.Put put);

    /** Deletes keys. */
    CompletableFuture<Result.Delete> delete(Op.Delete delete);

    /** Runs a transaction. Its results may have up to 8 MiB. One that cannot write takes no entry in the log. */
    CompletableFuture<Result.Txn> txn(Op.Txn txn);

    /** Drops the history before a revision, and gives the present revision. The store also does so by itself. */
    CompletableFuture<Long> compact(long revision);

    /**
     * Creates a lease, which ends unless it is renewed.
     *
     * @throws IllegalArgumentException if the time is not positive, or longer than 9,000,000,000 seconds
     */
    CompletableFuture<Lease> grant(Duration ttl);

    /** Gives a lease its whole TTL again, counted from a moment after this call. */
    CompletableFuture<Lease> renew(long lease);

    /** Ends a lease, and gives the revision afterwards. */
    CompletableFuture<Long> revoke(long lease);

    /** A lease with its keys. */
    CompletableFuture<Lease> lease(long lease);

    /**
     * Tells a listener the events of a span, in order, once and without gaps. Each call has the events of one revision, without
     * previous entries. The watch ends with {@link StoreException.Kind#COMPACTED} if it falls behind the history, or if the
     * cluster was restored.
     *
     * @param fromRevision the first revision to report, greater than 0; usually one more than that of a read
     * @throws IllegalArgumentException if the span is empty, or the revision is not positive
     */
    Watch watch(Span span, long fromRevision, Consumer<List<Event>> listener);
}
