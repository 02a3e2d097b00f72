package dev.coracle.etcd.internal.call;

import dev.coracle.Consistency;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.etcd.internal.wire.Body;
import dev.coracle.etcd.internal.wire.Header;
import dev.coracle.etcd.internal.wire.Response;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Store;
import dev.coracle.store.StoreCapacity;
import dev.coracle.store.internal.client.Failures;
import dev.coracle.store.internal.client.RemoteCluster;
import dev.coracle.store.internal.client.Requests;
import dev.coracle.store.internal.facade.DefaultStore;
import dev.coracle.store.internal.member.ChangeFeed;
import dev.coracle.store.internal.member.HostedCluster;
import dev.coracle.store.internal.member.StoreMachine;
import dev.coracle.store.internal.member.StoreMember;
import dev.coracle.store.internal.model.LeaseState;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.State;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The member whose store is served. Its futures complete on the member's own threads, so their callbacks must be short. */
public final class Backend {
    private final Raft<?, ?, ?> raft;
    private final StoreMember member;
    private final StoreMachine machine;
    private final Requests requests;
    private final Executor readers;
    private final CompletableFuture<?> ended;
    private volatile boolean closing;

    /**
     * Serves a store.
     *
     * @param readers runs the reads that are too long for an event loop; the limit on calls bounds its queue
     * @throws IllegalArgumentException if the store has no member in this process
     * @throws IllegalStateException if it is on a host whose replica does not run
     */
    public Backend(Store store, Executor readers) {
        if (!(store instanceof DefaultStore own) || own.cluster() instanceof RemoteCluster) {
            throw new IllegalArgumentException(
                    "store: it must have a member in this process; use Store.start, not Store.connect");
        }
        if (own.cluster() instanceof HostedCluster hosted) {
            member = hosted.local()
                    .orElseThrow(() -> new IllegalStateException(
                            "store: this host's replica must run, but has not started yet or has stopped; wait for"
                                    + " RaftHost.awaitLeaders, or see RaftHost.status(Store.GROUP) for the reason. If the store's type has a number of replicas,"
                                    + " only the hosts that have one can serve etcd's API"));
            raft = member.member().orElseThrow();
            ended = CompletableFuture.anyOf(raft.stopped(), hosted.closed());
        } else {
            member = (StoreMember) own.cluster();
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

    /** Completes when the member has stopped, or the store is closed. */
    public CompletableFuture<?> ended() {
        return ended;
    }

    public Requests requests() {
        return requests;
    }

    public ChangeFeed feed() {
        return machine.feed();
    }

    public Executor readers() {
        return readers;
    }

    public Header header(long revision) {
        return new Header(raft.clusterId(), raft.id(), revision, raft.term());
    }

    /** The header with this member's newest revision. */
    public Header header() {
        return header(localState().revision());
    }

    /** The response to a command that has only a header. */
    public Response done(Reply reply) {
        return header(((Reply.Done) reply).revision()).with(Body.EMPTY);
    }

    /** What this member has applied, even while the store is starting. */
    public State localState() {
        return machine.state();
    }

    /** This member's state, once the store has started. It has every event that a watch has been sent. */
    public CompletableFuture<State> startedState() {
        return machine.isReady() ? CompletableFuture.completedFuture(feed().state()) : latestState();
    }

    /** A state with all writes that were confirmed before this call. */
    public CompletableFuture<State> latestState() {
        return machine.isReady()
                ? raft.read(Consistency.LINEARIZABLE, unused -> machine.state(), requests.timeout())
                : requests.ask(new Request.Status()).thenApply(unused -> machine.state());
    }

    /** See {@link StoreMember#isBehind}. */
    public boolean isBehind() {
        return member.isBehind();
    }

    public Duration remaining(LeaseState lease) {
        return member.remaining(lease);
    }

    /** Whether the store refuses to grow, because of its limit or of a member's heap. */
    public boolean refusesGrowth() {
        return member.capacity().map(StoreCapacity::growthRefused).orElse(false);
    }

    /** Proposes a command outside of a session. If the leader hangs, it ends with the request timeout, as in etcd. */
    public CompletableFuture<Reply> propose(Request.Command command) {
        return requests.propose(command, requests.timeout());
    }

    /** Proposes a command in a session, which follows a change of leader and applies it once. Its result should be small. */
    public CompletableFuture<Reply> once(Request.Command command) {
        return requests.once(command, requests.timeout());
    }

    /** Renews a lease. That follows a change of leader too, but needs no session and no place among the pending requests. */
    public CompletableFuture<Reply> renew(long id) {
        return requests.repeat(new Request.Renew(id), requests.timeout());
    }

    /** Runs a step of a lock or an election by {@link #once}. If other requests have overloaded the member, it tries again. */
    public CompletableFuture<Result.Txn> runOnce(Op.Txn txn) {
        return repeat(() -> once(new Request.Write(txn)), Backend::isOverload, deadlineNanos())
                .thenApply(reply -> ((Reply.Ran) reply).result());
    }

    private static boolean isOverload(Throwable failure) {
        return Failures.cause(failure) instanceof RaftException raft
                && raft.kind() == RaftException.Kind.OVERLOADED
                && !Failures.isUnknown(raft);
    }

    /** Repeats a request that does no harm twice, while it fails for a passing reason and the request timeout lasts. */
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
                    : CompletableFuture.failedFuture(Errors.ofPassing(failure).asRuntimeException());
        });
    }

    /** Notes that the server ends all calls, so that their end is not taken for the clients' wish. */
    public void beginClosing() {
        closing = true;
    }

    public boolean isClosing() {
        return closing;
    }
}
