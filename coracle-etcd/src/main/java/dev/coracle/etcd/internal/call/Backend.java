package dev.coracle.etcd.internal.call;

import dev.coracle.Consistency;
import dev.coracle.Raft;
import dev.coracle.etcd.internal.wire.Body;
import dev.coracle.etcd.internal.wire.Header;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Store;
import dev.coracle.store.internal.client.Requests;
import dev.coracle.store.internal.facade.DefaultStore;
import dev.coracle.store.internal.member.ChangeFeed;
import dev.coracle.store.internal.member.StoreMachine;
import dev.coracle.store.internal.member.StoreMember;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.State;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** The member whose store is served. Its futures complete on the member's own threads, so their callbacks must be short. */
public final class Backend {
    private final Raft<?, ?, ?> raft;
    private final StoreMachine machine;
    private final Requests requests;
    private final Executor readers;
    private volatile boolean closing;

    /**
     * Serves a store.
     *
     * @param readers runs the reads that are too long for an event loop; the limit on calls bounds its queue
     * @throws IllegalArgumentException if the store has no member in this process
     */
    public Backend(Store store, Executor readers) {
        if (!(store instanceof DefaultStore own && own.cluster() instanceof StoreMember member)) {
            throw new IllegalArgumentException(
                    "store: it must have a member in this process; use Store.start, not Store.connect");
        }
        raft = member.member().orElseThrow();
        machine = member.machine();
        requests = own.requests();
        this.readers = readers;
    }

    public Raft<?, ?, ?> raft() {
        return raft;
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

    /** Encodes the response to a command that has only a header. */
    public byte[] done(Reply reply) {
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

    /** Proposes a command once. As in etcd, the client learns if its outcome is unknown. */
    public CompletableFuture<Reply> propose(Request.Command command) {
        return requests.propose(command, requests.timeout());
    }

    /** Runs a transaction in a session, so that it takes effect once even if the leader changes. Its result must be small. */
    public CompletableFuture<Result.Txn> runOnce(Op.Txn txn) {
        return requests.once(new Request.Write(txn), requests.timeout())
                .thenApply(reply -> ((Reply.Ran) reply).result());
    }

    /** Repeats a request that does no harm twice, while it fails for a passing reason and the request timeout lasts. */
    public <T> CompletableFuture<T> repeating(Supplier<CompletableFuture<T>> request) {
        CompletableFuture<T> outcome = new CompletableFuture<>();
        repeat(request, System.nanoTime() + requests.timeout().toNanos(), outcome);
        return outcome;
    }

    private <T> void repeat(Supplier<CompletableFuture<T>> request, long deadlineNanos, CompletableFuture<T> outcome) {
        var unused = request.get().whenComplete((value, failure) -> {
            if (failure == null) {
                outcome.complete(value);
            } else if (System.nanoTime() - deadlineNanos >= 0
                    || !requests.maybeRetry(failure, () -> repeat(request, deadlineNanos, outcome))) {
                outcome.completeExceptionally(failure);
            }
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
