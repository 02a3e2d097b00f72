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
import dev.coracle.store.internal.model.Names;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import io.grpc.Status;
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

    private final Backend backend;
    private final Winners winners;
    private final Call call;
    private final Parsers.Candidacy candidacy;
    private final boolean setsValue;
    private final Span queue;

    /** With {@code setsValue}, a key that exists already gets the candidacy's value. */
    Contender(Backend backend, Winners winners, Call call, Parsers.Candidacy candidacy, boolean setsValue) {
        this.backend = backend;
        this.winners = winners;
        this.call = call;
        this.candidacy = candidacy;
        this.setsValue = setsValue;
        queue = Queues.of(candidacy.name());
    }

    CompletableFuture<Won> run() {
        return lease().thenCompose(this::enqueue);
    }

    private CompletableFuture<Long> lease() {
        return candidacy.lease() != 0
                ? CompletableFuture.completedFuture(candidacy.lease())
                : backend.propose(new Request.Grant(0, DEFAULT_TTL_MILLIS))
                        .thenApply(reply -> ((Reply.OfLease) reply).lease().id());
    }

    private CompletableFuture<Won> enqueue(long lease) {
        // Go prints a negative id with its sign.
        ByteString key = queue.key().concat(ByteString.copyFromUtf8(Long.toString(lease, 16)));
        Span own = Span.of(key);
        Op.Put put = Op.put(key, candidacy.value()).withLease(lease);
        Op.Get get = Op.get(own).withContent(Op.Get.Content.KEYS);
        return backend.runOnce(Op.when(Compare.absent(own)).then(put).otherwise(get, takeOver(put)))
                .thenComposeAsync(
                        result -> {
                            long created = result.results().get(0) instanceof Result.Get found
                                    ? found.entries().get(0).createRevision()
                                    : result.revision();
                            return await(new Parsers.LeaderKey(candidacy.name(), key, created, lease), result);
                        },
                        call)
                .thenApply(won -> {
                    winners.add(won.place().createRevision());
                    return won;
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

    /** Waits for the turn of a key, which this call has {@code enqueued}. */
    private CompletableFuture<Won> await(Parsers.LeaderKey place, Result.Txn enqueued) {
        CompletableFuture<Won> won = new CompletableFuture<>();
        call.whenEnded(() -> {
            won.completeExceptionally(Status.CANCELLED.asRuntimeException());
            // After a shutdown the client may go on waiting at another member, as it would after a crash.
            if (won.isCompletedExceptionally() && !backend.isClosing()) {
                withdraw(place.key(), removal(place, enqueued));
            }
        });
        poll(place, won);
        return won;
    }

    private void poll(Parsers.LeaderKey place, CompletableFuture<Won> won) {
        var unused = backend.requests()
                .polls()
                .poll(new Request.AwaitTurn(queue, place.key(), place.createRevision()))
                .whenComplete((turn, failure) -> {
                    if (won.isDone()) {
                        return;
                    }
                    if (failure != null) {
                        // The polls of canceled calls fill the member's limit for seconds. That must not cost a place.
                        if (!backend.requests().maybeRetry(failure, () -> call.execute(() -> poll(place, won)))) {
                            won.completeExceptionally(failure);
                        }
                    } else if (turn != Reply.Turn.WAITING) {
                        confirm(place, won);
                    } else {
                        poll(place, won);
                    }
                });
    }

    /** The wait has seen only this member's state, which may lag behind the end of the lease. */
    private void confirm(Parsers.LeaderKey place, CompletableFuture<Won> won) {
        var unused = backend.repeating(backend::latestState).whenComplete((state, failure) -> {
            if (failure != null) {
                won.completeExceptionally(failure);
                return;
            }
            KeyValue entry = state.keys().get(place.key());
            if (entry == null || entry.createRevision() != place.createRevision()) {
                won.completeExceptionally(Errors.SESSION_EXPIRED.asRuntimeException());
            } else {
                won.complete(new Won(place, state.revision()));
            }
        });
    }

    /** Removes the key of a call that has been given up, unless a later call has taken it over. */
    private Op.Txn removal(Parsers.LeaderKey place, Result.Txn enqueued) {
        Span own = Span.of(place.key());
        Compare first = new Compare(
                queue,
                Compare.Target.CREATE_REVISION,
                Compare.Relation.GREATER,
                place.createRevision() - 1,
                ByteString.EMPTY);
        // If the call has found the key, the client may know from an earlier one that it holds the lock.
        return Op.when(Compare.modRevision(own, enqueued.revision()))
                .then(enqueued.succeeded() ? Op.delete(own) : Op.when(first).otherwise(Op.delete(own)));
    }

    /** Repeats a removal until it is confirmed: calls are mostly given up while the cluster cannot write. */
    private void withdraw(ByteString key, Op.Txn removal) {
        var unused = backend.runOnce(removal).whenComplete((result, failure) -> {
            if (failure != null && !backend.requests().maybeRetry(failure, () -> withdraw(key, removal))) {
                LOG.warn(
                        "the key {} of a canceled wait may stay until its lease ends: {}",
                        Names.quote(key),
                        Failures.cause(failure).getMessage());
            }
        });
    }
}
