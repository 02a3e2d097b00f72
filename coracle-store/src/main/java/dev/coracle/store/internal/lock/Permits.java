package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.RequestObserver;
import dev.coracle.store.Compare;
import dev.coracle.store.KeyValue;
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
 * it exchanges its key for one among them. So a handover takes the same few requests however long the queue is. If several
 * permits are free, it also exchanges the keys of the waiters behind it, who then find themselves among the holders.
 *
 * <p>Invariant: a claim is admitted only if fewer claims than there are permits have entered before it and are still there. That
 * number never rises, so it need not be checked again when the keys are exchanged.
 *
 * <p>The number of permits is a part of the keys. Two empty spans then show that all agree on it, whereas a comparison of values
 * would visit the whole queue.
 */
final class Permits implements Admission {
    /**
     * The value of a waiter's key that others may exchange. Older versions leave it empty, and take a missing key for a lost place.
     */
    static final ByteString EXCHANGEABLE = ByteString.copyFromUtf8("1");

    /** How many waiters the first one admits at most, with itself. The next first one goes on. */
    private static final int MAX_GROUP = 256;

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

    @Override
    public boolean admitsGroups() {
        return permits > 1;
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
                .join(requests.traces()
                        .of(
                                RequestObserver.Kind.QUERY,
                                () -> requests.ask(new Request.Read(ifAllAgree().then(count(holders))))));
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

    /** The operations that turn a waiter's key into a holder's. */
    private Op[] exchangeOf(ByteString waitingKey, long lease) {
        ByteString key = holders.key().concat(waitingKey.substring(waiters.key().size()));
        return new Op[] {
            Op.delete(Span.of(waitingKey)), Op.put(key, ByteString.EMPTY).withLease(lease)
        };
    }

    /** Nothing depends on the outcome: a waiter that stays admits itself when it is the first. */
    private void admitOther(KeyValue waiter) {
        Op.Txn exchange = Op.when(Compare.createRevision(Span.of(waiter.key()), waiter.createRevision()))
                .then(exchangeOf(waiter.key(), waiter.lease()));
        var unused = requests.once(new Request.Write(exchange), requests.timeout());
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
            run(requests.ask(new Request.Read(whileWaiting.then(count(waiters), count(holders)))), result -> {
                long free = permits - countOf(result);
                long room = Math.min(free, ((Result.Get) result.results().get(0)).count());
                if (room > 1) {
                    takeWithOthers(Math.min(room, MAX_GROUP));
                } else if (room == 1) {
                    take();
                } else {
                    // The span has the waiter's own key, so that the question ends when the waiter leaves.
                    Request.Cursor next = new Request.Cursor(claim.lease.clusterId, result.revision() + 1, 0);
                    step(requests.polls().poll(new Request.AwaitChanges(agreeing, next)), changes -> awaitRoom());
                }
            });
        }

        /** The list is read apart from the counts, because it visits the whole queue. */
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
                                .forEach(Permits.this::admitOther);
            });
        }

        void take() {
            Op.Txn exchange = whileWaiting.then(exchangeOf(claim.waitingKey, claim.lease.id));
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
                    // Another waiter may have exchanged the key, or an earlier try whose answer was lost.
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
