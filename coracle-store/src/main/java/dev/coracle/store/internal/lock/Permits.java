package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.store.Compare;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.Failures;
import dev.coracle.store.internal.client.Requests;
import dev.coracle.store.internal.client.Scheduler;
import dev.coracle.store.internal.model.Names;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The admission to a semaphore. Waiters queue as for a lock. Only the first of them watches the holders, and when there is room,
 * it exchanges its key for one among them. So a handover takes the same few requests however long the queue is.
 *
 * <p>Invariant: a claim is admitted only if fewer claims than there are permits have entered before it and are still there. That
 * number never rises, so it need not be checked again when the keys are exchanged.
 *
 * <p>The number of permits is a part of the keys. Two empty spans then show that all agree on it, whereas a comparison of values
 * would visit the whole queue.
 */
final class Permits implements Admission {
    private final int permits;
    private final Requests requests;

    /** The keys of this name, with any number of permits. */
    private final Span named;

    /** The keys with this number of permits. */
    private final Span agreeing;

    private final Span holders;
    private final Span waiters;

    /** @param name is escaped */
    Permits(String name, int permits, Requests requests) {
        if (permits < 1) {
            throw new IllegalArgumentException("permits: " + permits + " must be at least 1");
        }
        this.permits = permits;
        this.requests = requests;
        String prefix = Names.SEMAPHORES + name + "/";
        named = Span.prefix(Names.utf8("name", prefix));
        agreeing = Span.prefix(prefix + permits + "/");
        holders = Span.prefix(prefix + permits + "/" + Names.HELD);
        waiters = Span.prefix(prefix + permits + "/" + Names.WAITING);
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

    /**
     * No condition can count keys, so a call that finds no room has to withdraw its key. If such calls entered without looking
     * first, a stream of them would keep each other from the permits that are free.
     */
    @Override
    public CompletableFuture<Boolean> mayBeFree() {
        return requests.scheduler()
                .map(
                        requests.ask(new Request.Read(Op.all(count(agreeing)))),
                        reply -> countOf(((Reply.Ran) reply).result()) < permits);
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

    /** Asks how many permits have no holder. Blocks. */
    int available() {
        Reply reply = requests.scheduler()
                .join(requests.ask(new Request.Read(ifAllAgree().then(count(holders)))));
        Result.Txn result = ((Reply.Ran) reply).result();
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
                    "permits: " + permits + " differs from the " + Names.quote(ByteString.copyFromUtf8(theirs))
                            + " with which others hold or await " + Names.quote(named.key())
                            + "; use the same number everywhere, or wait until nobody uses the semaphore");
        }
    }

    private static Op count(Span span) {
        return Op.get(span).withContent(Op.Get.Content.COUNT);
    }

    /** The result of the {@link #count} with which a transaction ends. */
    private static long countOf(Result.Txn result) {
        return ((Result.Get) result.results().get(result.results().size() - 1)).count();
    }

    @Override
    public CompletableFuture<OptionalLong> admit(Claim claim, long createRevision, boolean free) {
        Exchange exchange = new Exchange(claim, createRevision);
        if (free) {
            exchange.take();
        } else {
            exchange.awaitRoom();
        }
        return exchange.token;
    }

    /** Turns one waiter into a holder. */
    private final class Exchange {
        final CompletableFuture<OptionalLong> token = new CompletableFuture<>();

        private final Claim claim;

        /** Runs only while the waiter's key is there, so it does no harm twice, nor after the claim was withdrawn. */
        private final Op.Txn whileWaiting;

        Exchange(Claim claim, long createRevision) {
            this.claim = claim;
            whileWaiting = Op.when(Compare.createRevision(Span.of(claim.waitingKey), createRevision))
                    .otherwise(Op.get(Span.of(claim.key)));
        }

        void awaitRoom() {
            run(requests.ask(new Request.Read(whileWaiting.then(count(holders)))), result -> {
                if (countOf(result) < permits) {
                    take();
                } else {
                    // The span has the waiter's own key, so that the question ends when the waiter leaves.
                    Request.Cursor next = new Request.Cursor(claim.lease.clusterId, result.revision() + 1, 0);
                    step(requests.polls().poll(new Request.AwaitChanges(agreeing, next)), changes -> awaitRoom());
                }
            });
        }

        void take() {
            Op.Txn exchange = whileWaiting.then(
                    Op.delete(Span.of(claim.waitingKey)),
                    Op.put(claim.key, ByteString.EMPTY).withLease(claim.lease.id));
            run(
                    requests.once(new Request.Write(exchange), requests.timeout()),
                    result -> token.complete(OptionalLong.of(result.revision())));
        }

        /** Goes on after a transaction that is made from {@link #whileWaiting}. */
        private void run(CompletableFuture<Reply> request, Consumer<Result.Txn> stillWaiting) {
            step(request, reply -> {
                Reply.Ran ran = (Reply.Ran) reply;
                if (ran.clusterId() != claim.lease.clusterId) {
                    claim.lease.abandon(ProcessLease.ENDED);
                    token.complete(OptionalLong.empty());
                } else if (ran.result().succeeded()) {
                    stillWaiting.accept(ran.result());
                } else {
                    // An earlier exchange, whose answer was lost, may have succeeded.
                    token.complete(((Result.Get) ran.result().results().get(0))
                            .first()
                            .map(held -> OptionalLong.of(held.createRevision()))
                            .orElse(OptionalLong.empty()));
                }
            });
        }

        private void step(CompletableFuture<Reply> request, Consumer<Reply> next) {
            requests.scheduler()
                    .whenDone(
                            request,
                            (reply, failure) -> {
                                if (claim.lost.isDone()) {
                                    token.complete(OptionalLong.empty());
                                } else if (failure == null) {
                                    next.accept(reply);
                                } else if (Failures.is(StoreException.Kind.COMPACTED, failure)) {
                                    awaitRoom();
                                } else {
                                    token.completeExceptionally(failure);
                                }
                            },
                            Scheduler.failing(token));
        }
    }
}
