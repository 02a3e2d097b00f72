package dev.coracle.etcd.internal.call;

import dev.coracle.Consistency;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.etcd.internal.wire.EtcdResponse;
import dev.coracle.etcd.internal.wire.EtcdResponseHeader;
import dev.coracle.etcd.internal.wire.ResponseBodyWriter;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Store;
import dev.coracle.store.StoreCapacity;
import dev.coracle.store.internal.client.RemoteStoreConnection;
import dev.coracle.store.internal.client.StoreExceptionFactory;
import dev.coracle.store.internal.client.StoreRequestSender;
import dev.coracle.store.internal.facade.DefaultStore;
import dev.coracle.store.internal.member.HostToStoreGroupConnection;
import dev.coracle.store.internal.member.LocalWatchEventFeed;
import dev.coracle.store.internal.member.RunningStoreMember;
import dev.coracle.store.internal.member.StoreStateMachine;
import dev.coracle.store.internal.model.LeaseState;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.model.StoreState;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Gives the etcd services access to the local store member. Its futures complete on the member's own threads, so their
 * callbacks must be short.
 */
public final class LocalStoreBackend {
    private final Raft<?, ?, ?> raft;
    private final RunningStoreMember member;
    private final StoreStateMachine machine;
    private final StoreRequestSender requests;
    private final Executor readers;
    private final CompletableFuture<?> ended;
    private volatile boolean closing;

    /**
     * Creates a backend for a store.
     *
     * @param readers runs the reads that take too long for an event loop; its queue may be unbounded, because the
     *     number of concurrent calls is limited
     * @throws IllegalArgumentException if the store has no member in this process
     * @throws IllegalStateException if the store is on a host whose replica is not running
     */
    public LocalStoreBackend(Store store, Executor readers) {
        if (!(store instanceof DefaultStore own) || own.cluster() instanceof RemoteStoreConnection) {
            throw new IllegalArgumentException(
                    "store: it must have a member in this process; use Store.start, not Store.connect");
        }
        if (own.cluster() instanceof HostToStoreGroupConnection hosted) {
            member = hosted.local()
                    .orElseThrow(() -> new IllegalStateException(
                            "store: this host's replica must run, but has not started yet or has stopped; wait for"
                                    + " RaftHost.awaitLeaders, or see RaftHost.status(Store.GROUP) for the reason. If the store's type has a number of replicas,"
                                    + " only the hosts that have one can serve etcd's API"));
            raft = member.member().orElseThrow();
            ended = CompletableFuture.anyOf(raft.stopped(), hosted.closed());
        } else {
            member = (RunningStoreMember) own.cluster();
            raft = member.member().orElseThrow();
            ended = raft.stopped();
        }
        machine = member.machine();
        requests = own.requests();
        this.readers = readers;
    }

    public Raft<?, ?, ?> raft() {
        return raft;
    }

    /** Returns a future that completes when the member has stopped, or the store is closed. */
    public CompletableFuture<?> ended() {
        return ended;
    }

    public StoreRequestSender requests() {
        return requests;
    }

    public LocalWatchEventFeed feed() {
        return machine.feed();
    }

    public Executor readers() {
        return readers;
    }

    public EtcdResponseHeader header(long revision) {
        return new EtcdResponseHeader(raft.clusterId(), raft.id(), revision, raft.term());
    }

    /** Returns a response header with this member's latest revision. */
    public EtcdResponseHeader header() {
        return header(localState().revision());
    }

    /** Returns the header-only response for a completed command. */
    public EtcdResponse done(StoreResponse reply) {
        return header(((StoreResponse.Done) reply).revision()).with(ResponseBodyWriter.EMPTY);
    }

    /** Returns the state that this member has applied so far, even while the store is starting. */
    public StoreState localState() {
        return machine.state();
    }

    /**
     * Returns a future that completes with this member's state as soon as the store has started. That state is at least
     * as recent as every event that this member has sent to a watch.
     */
    public CompletableFuture<StoreState> startedState() {
        return machine.isReady() ? CompletableFuture.completedFuture(feed().state()) : latestState();
    }

    /** Returns a state that includes all writes acknowledged before this call. */
    public CompletableFuture<StoreState> latestState() {
        return machine.isReady()
                ? raft.read(Consistency.LINEARIZABLE, unused -> machine.state(), requests.timeout())
                : requests.ask(new Request.Status()).thenApply(unused -> machine.state());
    }

    /** Checks whether this member's state lags behind the cluster; see {@link RunningStoreMember#isBehind}. */
    public boolean isBehind() {
        return member.isBehind();
    }

    public Duration remaining(LeaseState lease) {
        return member.remaining(lease);
    }

    /**
     * Checks whether the store refuses writes that would grow it, because it has reached its size limit or a member is
     * short of heap.
     */
    public boolean refusesGrowth() {
        return member.capacity().map(StoreCapacity::growthRefused).orElse(false);
    }

    /**
     * Proposes a command without a client session. If the leader hangs, the command fails at the request timeout, as in
     * etcd.
     */
    public CompletableFuture<StoreResponse> propose(Request.Command command) {
        return requests.propose(command, requests.timeout());
    }

    /**
     * Proposes a command in a client session, so that it is retried across leader changes and applied only once. Use
     * this method only for commands with small results.
     */
    public CompletableFuture<StoreResponse> once(Request.Command command) {
        return requests.once(command, requests.timeout());
    }

    /**
     * Renews a lease, and retries if the leader changes. A renewal is idempotent, so it needs no client session. It
     * does not count toward the limit on pending requests.
     */
    public CompletableFuture<StoreResponse> renew(long id) {
        return requests.repeat(new Request.Renew(id), requests.timeout());
    }

    /**
     * Runs a transaction for etcd's lock or election service. A client session ensures that the transaction is applied
     * only once (see {@link #once}). The transaction is retried while the member is overloaded.
     */
    public CompletableFuture<Result.Txn> runOnce(Op.Txn txn) {
        return repeat(() -> once(new Request.Write(txn)), LocalStoreBackend::isOverload, deadlineNanos())
                .thenApply(reply -> ((StoreResponse.Ran) reply).result());
    }

    private static boolean isOverload(Throwable failure) {
        return StoreExceptionFactory.cause(failure) instanceof RaftException raft
                && raft.kind() == RaftException.Kind.OVERLOADED
                && !StoreExceptionFactory.isUnknown(raft);
    }

    /** Retries an idempotent request after transient failures, until the request timeout. */
    public <T> CompletableFuture<T> repeating(Supplier<CompletableFuture<T>> request) {
        return repeat(request, failure -> true, deadlineNanos());
    }

    private long deadlineNanos() {
        return System.nanoTime() + requests.timeout().toNanos();
    }

    private <T> CompletableFuture<T> repeat(
            Supplier<CompletableFuture<T>> request, Predicate<Throwable> harmless, long deadlineNanos) {
        return request.get().exceptionallyCompose(failure -> {
            CompletableFuture<Boolean> pause = new CompletableFuture<>();
            if (!harmless.test(failure) || !requests.maybeRetry(failure, () -> pause.complete(true))) {
                return CompletableFuture.failedFuture(failure);
            }
            return System.nanoTime() - deadlineNanos < 0
                    ? pause.thenCompose(unused -> repeat(request, harmless, deadlineNanos))
                    : CompletableFuture.failedFuture(
                            EtcdErrors.ofPassing(failure).asRuntimeException());
        });
    }

    /**
     * Records that the server is shutting down, so that the calls it ends are not mistaken for client cancellations.
     */
    public void beginClosing() {
        closing = true;
    }

    public boolean isClosing() {
        return closing;
    }
}
