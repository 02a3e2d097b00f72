package dev.coracle.etcd.internal.service;

import com.google.protobuf.ByteString;
import dev.coracle.etcd.internal.call.EtcdCall;
import dev.coracle.etcd.internal.call.EtcdErrors;
import dev.coracle.etcd.internal.call.LocalStoreBackend;
import dev.coracle.etcd.internal.wire.EtcdRequestParsers;
import dev.coracle.store.Compare;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.internal.client.StoreExceptionFactory;
import dev.coracle.store.internal.client.StoreRequestSender;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.model.StoreState;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A call that waits to acquire a lock or to win an election. The call joins the queue of waiters by writing the key
 * {@code name/<lease in hex>}, so calls with the same lease share one position. If the call is canceled or fails while
 * it waits, the key is deleted.
 *
 * <p>A network partition can delay that deletion. Meanwhile the client may retry on another member and acquire the
 * lock, and the late deletion must not release it. A deletion therefore applies only to the key version that its own
 * call wrote, and a retry rewrites the existing key (unlike in etcd).
 */
final class LockOrElectionWaiter {
    /**
     * The TTL of the lease that is granted automatically if a caller supplies no lease, as in etcd. That lease is never
     * renewed.
     */
    private static final long DEFAULT_TTL_MILLIS = 60_000;

    private static final Logger LOG = LoggerFactory.getLogger(LockOrElectionWaiter.class);

    /**
     * The result of acquiring a lock or winning an election.
     *
     * @param revision a revision at which the caller's key was first in the queue
     */
    record Won(EtcdRequestParsers.LeaderKey place, long revision) {}

    /**
     * The key that represents a call in the queue of waiters for a lock or an election.
     *
     * @param revision the revision of the transaction that created or found the key
     */
    private record Enqueued(EtcdRequestParsers.LeaderKey place, long revision, boolean created) {}

    private final LocalStoreBackend backend;
    private final RecentLockOwners winners;
    private final LockQueueWriteLimiter writes;
    private final EtcdCall call;
    private final EtcdRequestParsers.QueueRequest request;
    private final boolean setsValue;
    private final Span queue;
    private final CompletableFuture<Won> won = new CompletableFuture<>();

    /**
     * The actions that cancel this call's two watches: one on its own key in the lock's queue, and one on the key ahead
     * of it. Confined to the call's event loop.
     */
    private final List<Runnable> waits = new ArrayList<>(2);

    /**
     * Creates a call that waits for a lock or an election. If {@code setsValue} is true and the call's queue key
     * already exists, the key's value is replaced with the request's value.
     */
    LockOrElectionWaiter(
            LocalStoreBackend backend,
            RecentLockOwners winners,
            LockQueueWriteLimiter writes,
            EtcdCall call,
            EtcdRequestParsers.QueueRequest request,
            boolean setsValue) {
        this.backend = backend;
        this.winners = winners;
        this.writes = writes;
        this.call = call;
        this.request = request;
        this.setsValue = setsValue;
        queue = LockQueueKeys.of(request.name());
    }

    CompletableFuture<Won> run() {
        call.followState();
        CompletableFuture<Enqueued> enqueued = writes.run(
                request.name(),
                () -> call.isOpen() ? lease().thenCompose(this::enqueue) : CompletableFuture.failedFuture(canceled()));
        call.whenEnded(() -> {
            endWaits();
            won.completeExceptionally(canceled());
            // Remove a failed call's key from the lock's queue, unless this member is shutting down. In that case the
            // client may retry on another member and should keep its place in the queue, as it would after a crash.
            if (won.isCompletedExceptionally() && !backend.isClosing()) {
                backend.requests().scheduler().whenDone(enqueued, () -> {
                    if (!enqueued.isCompletedExceptionally()) {
                        withdraw(enqueued.join());
                    }
                });
            }
        });
        return enqueued.thenComposeAsync(
                own -> {
                    look(own, true);
                    return won;
                },
                call);
    }

    private static RuntimeException canceled() {
        return Status.CANCELLED.asRuntimeException();
    }

    private CompletableFuture<Long> lease() {
        return request.lease() != 0
                ? CompletableFuture.completedFuture(request.lease())
                : backend.once(new Request.Grant(0, DEFAULT_TTL_MILLIS))
                        .thenApply(
                                reply -> ((StoreResponse.OfLease) reply).lease().id());
    }

    private CompletableFuture<Enqueued> enqueue(long lease) {
        // Format a negative lease ID with a minus sign, as etcd's Go code does.
        ByteString key = queue.key().concat(ByteString.copyFromUtf8(Long.toString(lease, 16)));
        Span own = Span.of(key);
        Op.Put put = Op.put(key, request.value()).withLease(lease);
        Op.Get get = Op.get(own).withContent(Op.Get.Content.KEYS);
        return backend.runOnce(Op.when(Compare.absent(own)).then(put).otherwise(get, takeOver(put)))
                .thenApply(result -> {
                    long created = result.results().get(0) instanceof Result.Get found
                            ? found.entries().get(0).createRevision()
                            : result.revision();
                    return new Enqueued(
                            new EtcdRequestParsers.LeaderKey(request.name(), key, created, lease),
                            result.revision(),
                            result.succeeded());
                });
    }

    /**
     * Returns the operation with which this call takes over a key that an earlier call left in the lock's queue. The
     * earlier call may still be trying to delete the key. That deletion succeeds only if the key is unchanged, so the
     * operation rewrites the key. A key that already holds the lock is rewritten only to change its value.
     */
    private Op takeOver(Op.Put put) {
        Op.Put again = setsValue ? put : new Op.Put(put.key(), ByteString.EMPTY, 0, 0, true, true, false);
        KeyValue known = backend.localState().keys().get(put.key());
        if (known == null || !winners.contains(known.createRevision())) {
            return again;
        }
        Span own = Span.of(put.key());
        Compare same = Compare.createRevision(own, known.createRevision());
        return (setsValue ? Op.when(same, Compare.value(own, put.value())) : Op.when(same)).otherwise(again);
    }

    /**
     * Checks this call's position in the lock's queue. The call succeeds if its key is first, and fails if its key has
     * been deleted. In all other cases, the call waits until its own key or the key directly ahead of it changes.
     * Releasing a lock therefore wakes only one waiter.
     *
     * @param fresh whether this call has just written its key. If so, the local state is recent enough once it includes
     *     that write, and no read from the cluster is needed
     */
    private void look(Enqueued own, boolean fresh) {
        endWaits();
        if (won.isDone()) {
            return;
        }
        EtcdRequestParsers.LeaderKey place = own.place();
        StoreState state = backend.feed().state();
        if (state.revision() < own.revision()) {
            // This member has not yet applied the write that created the call's key. Wait for that write, because the
            // key would otherwise seem to have been deleted.
            waitFor(own, state, List.of(Span.all()));
            return;
        }
        KeyValue before = hasKey(state, place)
                ? backend.feed().queues().before(state.history(), state.revision(), queue, place.createRevision())
                : null;
        if (before != null) {
            waitFor(own, state, List.of(Span.of(place.key()), Span.of(before.key())));
        } else if (fresh) {
            decide(place, state);
        } else {
            // Read the cluster's latest state before granting the lock. The caller's lease may have expired and its key
            // been deleted, although this member has not applied that yet.
            call.whenDone(backend.repeating(backend::latestState), latest -> decide(place, latest));
        }
    }

    private void waitFor(Enqueued own, StoreState seen, List<Span> spans) {
        Runnable wake = () -> {
            // The call's own key and its predecessor's key may change in the same revision, which causes two wake-ups.
            // Ignore the second one if the call is no longer waiting.
            if (!waits.isEmpty()) {
                look(own, false);
            }
        };
        for (Span span : spans) {
            Runnable wait = backend.feed().await(span, seen.revision() + 1, quiet -> call.execute(wake));
            if (wait == null) {
                endWaits();
                call.execute(() -> look(own, false));
                return;
            }
            waits.add(wait);
        }
    }

    private void endWaits() {
        waits.forEach(Runnable::run);
        waits.clear();
    }

    private static boolean hasKey(StoreState state, EtcdRequestParsers.LeaderKey place) {
        KeyValue entry = state.keys().get(place.key());
        return entry != null && entry.createRevision() == place.createRevision();
    }

    /**
     * Completes this call. Called once no other key is ahead of the call's key in the queue. The call acquires the lock
     * or the leadership if its key still exists, and fails if the key has been deleted.
     */
    private void decide(EtcdRequestParsers.LeaderKey place, StoreState state) {
        if (!hasKey(state, place)) {
            won.completeExceptionally(EtcdErrors.SESSION_EXPIRED.asRuntimeException());
        } else if (!won.isDone()) {
            winners.add(place.createRevision());
            won.complete(new Won(place, state.revision()));
        }
    }

    /**
     * Returns the transaction that deletes an abandoned call's key from the queue. The transaction does nothing if a
     * later call with the same lease has rewritten the key.
     */
    private Op.Txn removal(Enqueued enqueued) {
        EtcdRequestParsers.LeaderKey place = enqueued.place();
        Span own = Span.of(place.key());
        Compare first = new Compare(
                queue,
                Compare.Target.CREATE_REVISION,
                Compare.Relation.GREATER,
                place.createRevision() - 1,
                ByteString.EMPTY);
        // Do not delete a key that existed before this call and is first in the queue. An earlier call with the same
        // lease may already have told the client that it holds the lock.
        return Op.when(Compare.modRevision(own, enqueued.revision()))
                .then(enqueued.created() ? Op.delete(own) : Op.when(first).otherwise(Op.delete(own)));
    }

    /**
     * Deletes an abandoned call's key from the queue, and retries until the deletion succeeds. Retries are important
     * because clients mostly abandon calls at times when the cluster cannot process writes.
     */
    private void withdraw(Enqueued own) {
        CompletableFuture<StoreResponse> removed =
                writes.run(request.name(), () -> backend.once(new Request.Write(removal(own))));
        StoreRequestSender requests = backend.requests();
        requests.scheduler()
                .whenDone(
                        removed,
                        (reply, failure) -> {
                            if (failure != null && !requests.maybeRetry(failure, () -> withdraw(own))) {
                                LOG.warn(
                                        "the key {} of a canceled wait may stay until its lease ends: {}",
                                        LockAndMapKeyNaming.quote(own.place().key()),
                                        StoreExceptionFactory.cause(failure).getMessage());
                            }
                        },
                        thrown -> withdraw(own));
    }
}
