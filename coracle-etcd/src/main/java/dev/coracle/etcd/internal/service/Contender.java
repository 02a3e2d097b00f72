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
import dev.coracle.store.internal.client.Failures;
import dev.coracle.store.internal.client.Requests;
import dev.coracle.store.internal.model.Names;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.State;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One call that queues for a lock or an election. Its key is {@code name/<lease in hex>}, so calls with the same lease share
 * one place. If the call is canceled or fails while it waits, the key is removed.
 *
 * <p>A removal can be late, for example if its member was cut off. By then the client may have repeated the call elsewhere, and
 * hold the lock. Unlike in etcd, a call that finds the key therefore writes it again, and a removal takes only what its own call
 * has written.
 */
final class Contender {
    /** The lease that etcd grants to a caller without one. Nobody renews it. */
    private static final long DEFAULT_TTL_MILLIS = 60_000;

    private static final Logger LOG = LoggerFactory.getLogger(Contender.class);

    /**
     * The first place of a queue.
     *
     * @param revision a revision at which the key was the first
     */
    record Won(Parsers.LeaderKey place, long revision) {}

    /**
     * The key of a call.
     *
     * @param revision that of the transaction which has created or found it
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

    /** What ends the waits for the call's own key and for the one before it. Confined to the call's event loop. */
    private final List<Runnable> waits = new ArrayList<>(2);

    /** With {@code setsValue}, a key that exists already gets the request's value. */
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
            // After a shutdown the client may go on waiting at another member, as it would after a crash.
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
        // Go prints a negative id with its sign.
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

    /** Writes a key that exists. If a call has won with it, no removal is due, and only a new value is written. */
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
     * Wins, fails, or waits for a change of the own key or of the one before it. So a handover wakes one waiter.
     *
     * @param fresh whether the key has just been written, which proves that this member's state is recent if it has that write
     */
    private void look(Enqueued own, boolean fresh) {
        endWaits();
        if (won.isDone()) {
            return;
        }
        Parsers.LeaderKey place = own.place();
        State state = backend.feed().state();
        if (state.revision() < own.revision()) {
            // This member has not applied the write yet, so an absent key is not gone.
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
            // This member's state may lag behind the end of the lease.
            call.whenDone(backend.repeating(backend::latestState), latest -> decide(place, latest));
        }
    }

    private void waitFor(Enqueued own, State seen, List<Span> spans) {
        Runnable wake = () -> {
            // Both waits may end in one revision. The second wake-up is void if the first has led to no new wait.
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

    private static boolean hasKey(State state, Parsers.LeaderKey place) {
        KeyValue entry = state.keys().get(place.key());
        return entry != null && entry.createRevision() == place.createRevision();
    }

    /** Ends the wait of a key that has no older one before it, unless it is gone. */
    private void decide(Parsers.LeaderKey place, State state) {
        if (!hasKey(state, place)) {
            won.completeExceptionally(Errors.SESSION_EXPIRED.asRuntimeException());
        } else if (!won.isDone()) {
            winners.add(place.createRevision());
            won.complete(new Won(place, state.revision()));
        }
    }

    /** Removes the key of a call that has been given up, unless a later call has taken it over. */
    private Op.Txn removal(Enqueued enqueued) {
        Parsers.LeaderKey place = enqueued.place();
        Span own = Span.of(place.key());
        Compare first = new Compare(
                queue,
                Compare.Target.CREATE_REVISION,
                Compare.Relation.GREATER,
                place.createRevision() - 1,
                ByteString.EMPTY);
        // If the call has found the key, the client may know from an earlier one that it holds the lock.
        return Op.when(Compare.modRevision(own, enqueued.revision()))
                .then(enqueued.created() ? Op.delete(own) : Op.when(first).otherwise(Op.delete(own)));
    }

    /** Repeats a removal until it is confirmed: calls are mostly given up while the cluster cannot write. */
    private void withdraw(Enqueued own) {
        CompletableFuture<Reply> removed =
                writes.run(request.name(), () -> backend.once(new Request.Write(removal(own))));
        Requests requests = backend.requests();
        requests.scheduler()
                .whenDone(
                        removed,
                        (reply, failure) -> {
                            if (failure != null && !requests.maybeRetry(failure, () -> withdraw(own))) {
                                LOG.warn(
                                        "the key {} of a canceled wait may stay until its lease ends: {}",
                                        Names.quote(own.place().key()),
                                        Failures.cause(failure).getMessage());
                            }
                        },
                        thrown -> withdraw(own));
    }
}
