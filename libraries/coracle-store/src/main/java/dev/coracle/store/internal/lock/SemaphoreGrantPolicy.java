package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.RequestObserver;
import dev.coracle.store.Compare;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.StoreCallbackScheduler;
import dev.coracle.store.internal.client.StoreExceptionFactory;
import dev.coracle.store.internal.client.StoreRequestSender;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Decides when a semaphore's waiters get their permits. Waiters queue as they do for a lock, each with a key in the
 * store. Only the first waiter watches the holders. When a permit is free, that waiter replaces its waiting key with a
 * holder's key. Passing on a permit therefore takes a constant number of requests, however long the queue is. If
 * several permits are free, the first waiter also replaces the keys of the waiters behind it.
 *
 * <p>Invariant: a waiter gets a permit only if there are fewer older holders and waiters than permits. The count of
 * older holders and waiters never rises, so it need not be checked again when the keys are replaced.
 *
 * <p>Each key contains the number of permits that its creator assumes. To verify that all users assume the same number,
 * it is enough to check that the key ranges for lower and higher numbers are empty. Storing the number in the values
 * would require a scan of the whole queue.
 */
final class SemaphoreGrantPolicy implements LockGrantPolicy {
    /**
     * The value with which a waiter allows other waiters to grant it a permit, by replacing its waiting key with a
     * holder's key. Older versions store an empty value instead, because they would mistake the replacement for losing
     * their place in the queue.
     */
    static final ByteString EXCHANGEABLE = ByteString.copyFromUtf8("1");

    /**
     * The maximum number of permits that the first waiter in the queue hands out, to itself and to the waiters behind
     * it. If more permits are free, the next waiter to reach the front hands them out.
     */
    private static final int MAX_GROUP = 256;

    private final int permits;
    private final StoreRequestSender requests;

    /**
     * The range of all store keys for semaphores with this name, whatever number of permits they were configured with.
     * That number is part of each key.
     */
    private final Span named;

    /**
     * The range of store keys for the holders and waiters that configured this semaphore with the same number of
     * permits as this instance.
     */
    private final Span agreeing;

    private final Span holders;
    private final Span waiters;

    /**
     * Creates the policy that grants a semaphore's permits.
     *
     * @param name the semaphore's name, already escaped
     */
    SemaphoreGrantPolicy(String name, int permits, StoreRequestSender requests) {
        if (permits < 1) {
            throw new IllegalArgumentException("permits: " + permits + " must be at least 1");
        }
        this.permits = permits;
        this.requests = requests;
        String prefix = LockAndMapKeyNaming.SEMAPHORES + name + "/";
        named = Span.prefix(LockAndMapKeyNaming.utf8("name", prefix));
        agreeing = Span.prefix(prefix + permits + "/");
        holders = Span.prefix(prefix + permits + "/" + LockAndMapKeyNaming.HELD);
        waiters = Span.prefix(prefix + permits + "/" + LockAndMapKeyNaming.WAITING);
    }

    @Override
    public Span holders() {
        return holders;
    }

    @Override
    public Span waiters() {
        return waiters;
    }

    @Override
    public Span rivals() {
        return waiters;
    }

    @Override
    public boolean admitsGroups() {
        return permits > 1;
    }

    /**
     * Checks whether a permit appears to be free, without joining the queue. An acquisition with a zero timeout calls
     * this first. Otherwise many such acquisitions would briefly join the queue, and their keys could keep each other
     * from getting free permits.
     */
    @Override
    public CompletableFuture<Boolean> mayBeFree() {
        return requests.scheduler()
                .map(
                        requests.ask(new Request.Read(Op.all(count(agreeing)))),
                        reply -> countOf(((StoreResponse.Ran) reply).result()) < permits);
    }

    @Override
    public Op.Txn entry(Op.Put put, boolean waits) {
        return ifAllAgree().then(put, count(agreeing));
    }

    @Override
    public boolean isFree(Result.Txn entered) {
        requireAgreement(entered);
        return countOf(entered) <= permits;
    }

    /** Returns the number of permits that have no holder. Blocks until the cluster responds. */
    int available() {
        StoreResponse reply = requests.scheduler()
                .join(requests.traces()
                        .of(
                                RequestObserver.Kind.QUERY,
                                () -> requests.ask(new Request.Read(ifAllAgree().then(count(holders))))));
        Result.Txn result = ((StoreResponse.Ran) reply).result();
        requireAgreement(result);
        return (int) Math.max(0, permits - countOf(result));
    }

    private Op.Txn ifAllAgree() {
        Span below = new Span(named.key(), agreeing.key());
        Span above = new Span(agreeing.end(), named.end());
        return Op.when(Compare.absent(below), Compare.absent(above))
                .otherwise(Op.get(below).withLimit(1), Op.get(above).withLimit(1));
    }

    private void requireAgreement(Result.Txn result) {
        if (!result.succeeded()) {
            ByteString other = result.results().stream()
                    .flatMap(got -> ((Result.Get) got).entries().stream())
                    .findFirst()
                    .orElseThrow()
                    .key();
            String theirs = other.substring(named.key().size()).toStringUtf8().split("/", -1)[0];
            throw new StoreException(
                    StoreException.Kind.INVALID,
                    "permits: " + permits + " differs from the "
                            + LockAndMapKeyNaming.quote(ByteString.copyFromUtf8(theirs))
                            + " with which others hold or await " + LockAndMapKeyNaming.quote(named.key())
                            + "; use the same number everywhere, or wait until nobody uses the semaphore");
        }
    }

    private static Op count(Span span) {
        return Op.get(span).withContent(Op.Get.Content.COUNT);
    }

    /** Returns the result of the {@link #count} operation at the end of a transaction. */
    private static long countOf(Result.Txn result) {
        return ((Result.Get) result.results().get(result.results().size() - 1)).count();
    }

    @Override
    public CompletableFuture<OptionalLong> admit(LockQueueEntry claim, long createRevision, boolean free) {
        Exchange exchange = new Exchange(claim, createRevision);
        if (free) {
            exchange.take();
        } else {
            exchange.awaitRoom();
        }
        return exchange.token;
    }

    /** Returns the operations that replace a waiter's key with a holder's key. */
    private Op[] exchangeOf(ByteString waitingKey, long lease) {
        ByteString key = holders.key().concat(waitingKey.substring(waiters.key().size()));
        return new Op[] {
            Op.delete(Span.of(waitingKey)), Op.put(key, ByteString.EMPTY).withLease(lease)
        };
    }

    /**
     * Grants a permit to another waiter by replacing its waiting key with a holder's key. A failure is ignored, because
     * that waiter then takes a permit itself once it is first in the queue.
     */
    private void admitOther(KeyValue waiter) {
        Op.Txn exchange = Op.when(Compare.createRevision(Span.of(waiter.key()), waiter.createRevision()))
                .then(exchangeOf(waiter.key(), waiter.lease()));
        var unused = requests.once(new Request.Write(exchange), requests.timeout());
    }

    /** Acquires a semaphore permit for one waiting client, through transactions on the store. */
    private final class Exchange {
        final CompletableFuture<OptionalLong> token = new CompletableFuture<>();

        private final LockQueueEntry claim;

        /**
         * The template for this waiter's transactions. Its condition is that the waiter's key still exists. A
         * transaction built from it is therefore harmless if it runs twice, or after the waiter has given up.
         */
        private final Op.Txn whileWaiting;

        Exchange(LockQueueEntry claim, long createRevision) {
            this.claim = claim;
            whileWaiting = Op.when(Compare.createRevision(Span.of(claim.waitingKey), createRevision))
                    .otherwise(Op.get(Span.of(claim.key)));
        }

        void awaitRoom() {
            run(requests.ask(new Request.Read(whileWaiting.then(count(waiters), count(holders)))), result -> {
                long free = permits - countOf(result);
                long room = Math.min(free, ((Result.Get) result.results().get(0)).count());
                if (room > 1) {
                    takeWithOthers(Math.min(room, MAX_GROUP));
                } else if (room == 1) {
                    take();
                } else {
                    // Wait for a change to the semaphore's keys. This waiter's own key is among them, so the wait also
                    // ends if this waiter leaves the queue.
                    Request.Cursor next = new Request.Cursor(claim.lease.clusterId, result.revision() + 1, 0);
                    step(requests.polls().poll(new Request.AwaitChanges(agreeing, next)), changes -> awaitRoom());
                }
            });
        }

        /**
         * Grants permits to this waiter and to the waiters behind it, at most {@code room} permits in total. Listing
         * the waiters scans the whole queue, so it is done in a separate read, and only when several permits are free.
         */
        private void takeWithOthers(long room) {
            Op.Get oldest =
                    Op.get(waiters).sortedBy(Op.Get.Sort.CREATE_REVISION, false).withLimit(room);
            run(requests.ask(new Request.Read(whileWaiting.then(oldest, count(holders)))), result -> {
                take();
                ((Result.Get) result.results().get(0))
                        .entries().stream()
                                .limit(Math.max(0, permits - countOf(result)))
                                .filter(waiter -> waiter.value().equals(EXCHANGEABLE)
                                        && !waiter.key().equals(claim.waitingKey))
                                .forEach(SemaphoreGrantPolicy.this::admitOther);
            });
        }

        void take() {
            Op.Txn exchange = whileWaiting.then(exchangeOf(claim.waitingKey, claim.lease.id));
            run(
                    requests.once(new Request.Write(exchange), requests.timeout()),
                    result -> token.complete(OptionalLong.of(result.revision())));
        }

        /**
         * Handles the response to a transaction built from {@link #whileWaiting}, and calls {@code stillWaiting} if the
         * waiter's key existed.
         */
        private void run(CompletableFuture<StoreResponse> request, Consumer<Result.Txn> stillWaiting) {
            step(request, reply -> {
                StoreResponse.Ran ran = (StoreResponse.Ran) reply;
                if (ran.clusterId() != claim.lease.clusterId) {
                    claim.lease.abandon(ClientSideLease.ENDED);
                    token.complete(OptionalLong.empty());
                } else if (ran.result().succeeded()) {
                    stillWaiting.accept(ran.result());
                } else {
                    // The waiting key is gone, so check whether it was replaced with a holder's key. Another waiter may
                    // have done that, or an earlier request of this waiter whose response was lost.
                    token.complete(((Result.Get) ran.result().results().get(0))
                            .first()
                            .map(held -> OptionalLong.of(held.createRevision()))
                            .orElse(OptionalLong.empty()));
                }
            });
        }

        private void step(CompletableFuture<StoreResponse> request, Consumer<StoreResponse> next) {
            requests.scheduler()
                    .whenDone(
                            request,
                            (reply, failure) -> {
                                if (claim.lost.isDone()) {
                                    token.complete(OptionalLong.empty());
                                } else if (failure == null) {
                                    next.accept(reply);
                                } else if (StoreExceptionFactory.is(StoreException.Kind.COMPACTED, failure)) {
                                    awaitRoom();
                                } else {
                                    token.completeExceptionally(failure);
                                }
                            },
                            StoreCallbackScheduler.failing(token));
        }
    }
}
