package dev.coracle.etcd.internal.service;

import com.google.protobuf.ByteString;
import dev.coracle.etcd.internal.call.Backend;
import dev.coracle.etcd.internal.call.Call;
import dev.coracle.etcd.internal.call.Errors;
import dev.coracle.etcd.internal.wire.Parsers;
import dev.coracle.store.Compare;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.internal.client.StoreFailures;
import dev.coracle.store.internal.client.StoreRequestSender;
import dev.coracle.store.internal.model.KeyNames;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreState;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One call that waits in the queue of a lock or an election. Its key is {@code name/<lease in hex>}, so calls with the
 * same lease share one queue position. If the call is canceled or fails while it waits, the key is removed.
 *
 * <p>A removal can be delayed, for example by a network partition. By then the client may have retried on another
 * member, and hold the lock. So unlike in etcd, a call that finds an existing key rewrites it, and a removal deletes
 * only the version that its own call wrote.
 */
final class Contender {
    /** The TTL of the lease that etcd grants to a caller without one. That lease is never renewed. */
    private static final long DEFAULT_TTL_MILLIS = 60_000;

    private static final Logger LOG = LoggerFactory.getLogger(Contender.class);

    /**
     * The result of reaching the head of a queue.
     *
     * @param revision a revision at which the key was first in the queue
     */
    record Won(Parsers.LeaderKey place, long revision) {}

    /**
     * A call's key in the queue.
     *
     * @param revision the revision of the transaction that created or found the key
     */
    private record Enqueued(Parsers.LeaderKey place, long revision, boolean created) {}

    private final Backend backend;
    private final Winners winners;
    private final QueueWrites writes;
    private final Call call;
    private final Parsers.QueueRequest request;
    private final boolean setsValue;
    private final Span queue;
    private final CompletableFuture<Won> won = new CompletableFuture<>();

    /**
     * The actions that cancel the waits on this call's own key and on its predecessor's key. Confined to the call's
     * event loop.
     */
    private final List<Runnable> waits = new ArrayList<>(2);

    /** Creates a contender. If {@code setsValue} is true, an existing key is updated with the request's value. */
    Contender(
            Backend backend,
            Winners winners,
            QueueWrites writes,
            Call call,
            Parsers.QueueRequest request,
            boolean setsValue) {
        this.backend = backend;
        this.winners = winners;
        this.writes = writes;
        this.call = call;
        this.request = request;
        this.setsValue = setsValue;
        queue = Queues.of(request.name());
    }

    CompletableFuture<Won> run() {
        call.followState();
        CompletableFuture<Enqueued> enqueued = writes.run(
                request.name(),
                () -> call.isOpen() ? lease().thenCompose(this::enqueue) : CompletableFuture.failedFuture(canceled()));
        call.whenEnded(() -> {
            endWaits();
            won.completeExceptionally(canceled());
            // Keep the key during a shutdown, because the client may continue waiting on another member, as it would
            // after a crash.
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
                        .thenApply(reply -> ((Reply.OfLease) reply).lease().id());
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
                            new Parsers.LeaderKey(request.name(), key, created, lease),
                            result.revision(),
                            result.succeeded());
                });
    }

    /**
     * Returns the operation that takes over an existing key. If a call has already won with the key, no removal is
     * pending, so the key is written only to change its value.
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
     * Checks this call's queue position, and then wins, fails, or waits for a change of its own key or its
     * predecessor's. A handover therefore wakes only one waiter.
     *
     * @param fresh whether the key was just written; if this member has applied that write, its state is known to be
     *     recent
     */
    private void look(Enqueued own, boolean fresh) {
        endWaits();
        if (won.isDone()) {
            return;
        }
        Parsers.LeaderKey place = own.place();
        StoreState state = backend.feed().state();
        if (state.revision() < own.revision()) {
            // This member has not applied the write yet, so a missing key does not mean that it was deleted.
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
            // Decide on the latest state, because this member may not have applied the lease's expiry yet.
            call.whenDone(backend.repeating(backend::latestState), latest -> decide(place, latest));
        }
    }

    private void waitFor(Enqueued own, StoreState seen, List<Span> spans) {
        Runnable wake = () -> {
            // Both waits may end in the same revision. Ignore the second wake-up if the first did not start a new wait.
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

    private static boolean hasKey(StoreState state, Parsers.LeaderKey place) {
        KeyValue entry = state.keys().get(place.key());
        return entry != null && entry.createRevision() == place.createRevision();
    }

    /** Completes the call for a key that has no predecessor: it wins if the key still exists, and fails otherwise. */
    private void decide(Parsers.LeaderKey place, StoreState state) {
        if (!hasKey(state, place)) {
            won.completeExceptionally(Errors.SESSION_EXPIRED.asRuntimeException());
        } else if (!won.isDone()) {
            winners.add(place.createRevision());
            won.complete(new Won(place, state.revision()));
        }
    }

    /** Returns the transaction that removes an abandoned call's key, unless a later call has taken the key over. */
    private Op.Txn removal(Enqueued enqueued) {
        Parsers.LeaderKey place = enqueued.place();
        Span own = Span.of(place.key());
        Compare first = new Compare(
                queue,
                Compare.Target.CREATE_REVISION,
                Compare.Relation.GREATER,
                place.createRevision() - 1,
                ByteString.EMPTY);
        // If the key already existed, keep it while it is first in the queue: an earlier call may have told the client
        // that it holds the lock.
        return Op.when(Compare.modRevision(own, enqueued.revision()))
                .then(enqueued.created() ? Op.delete(own) : Op.when(first).otherwise(Op.delete(own)));
    }

    /**
     * Retries the removal of a key until it is confirmed. Retries matter because calls are mostly abandoned while the
     * cluster cannot write.
     */
    private void withdraw(Enqueued own) {
        CompletableFuture<Reply> removed =
                writes.run(request.name(), () -> backend.once(new Request.Write(removal(own))));
        StoreRequestSender requests = backend.requests();
        requests.scheduler()
                .whenDone(
                        removed,
                        (reply, failure) -> {
                            if (failure != null && !requests.maybeRetry(failure, () -> withdraw(own))) {
                                LOG.warn(
                                        "the key {} of a canceled wait may stay until its lease ends: {}",
                                        KeyNames.quote(own.place().key()),
                                        StoreFailures.cause(failure).getMessage());
                            }
                        },
                        thrown -> withdraw(own));
    }
}
