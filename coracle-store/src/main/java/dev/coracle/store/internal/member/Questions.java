package dev.coracle.store.internal.member;

import com.google.protobuf.ByteString;
import dev.coracle.RaftException;
import dev.coracle.World;
import dev.coracle.node.Clock;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Lease;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.Failures;
import dev.coracle.store.internal.model.Events;
import dev.coracle.store.internal.model.LeaseState;
import dev.coracle.store.internal.model.Reader;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.State;
import dev.coracle.store.internal.model.Validation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Answers questions from a member's state. Only the read of one key runs on the caller's thread, which may be the applier. */
public final class Questions {
    /** How many questions may be queued for the worker. */
    private static final int MAX_QUEUED = 16_384;

    private static final int FAR_REVISIONS = 1000;

    private final Waiters waiters;
    private final LeaseTimer leases;
    private final World.Worker worker;
    private final Clock clock;
    private final AtomicInteger queued = new AtomicInteger();

    /** The answers that are still owed, so that {@link #close} can fail them. */
    private final Set<Answer> owed = Collections.synchronizedSet(new LinkedHashSet<>());

    private volatile boolean closed;

    Questions(Waiters waiters, LeaseTimer leases, World.Worker worker, Clock clock) {
        this.waiters = waiters;
        this.leases = leases;
        this.worker = worker;
        this.clock = clock;
    }

    /** The reply, which is a refusal if the question is invalid. */
    CompletableFuture<Reply> answer(State state, Request request, Duration timeLeft) {
        if (request instanceof Request.Page page && page.get().span().isSingle()) {
            try {
                return CompletableFuture.completedFuture(read(state, request));
            } catch (StoreException refusal) {
                return CompletableFuture.completedFuture(Reply.Refused.of(refusal));
            }
        }
        return onWorker(timeLeft, answer -> {
            if (request instanceof Request.AwaitTurn turn) {
                awaitTurn(waiters.state(), turn, answer);
            } else if (request instanceof Request.AwaitChanges changes) {
                awaitChanges(waiters.state(), changes.span(), changes.from(), answer);
            } else {
                answer.future.complete(read(state, request));
            }
        });
    }

    private Reply read(State state, Request request) {
        Validation.check(request);
        if (request instanceof Request.Read read) {
            return new Reply.Ran(state.clusterId(), Reader.bounded().read(state, read.txn()));
        } else if (request instanceof Request.Page page) {
            return new Reply.Ran(state.clusterId(), Reader.paged().read(state, Op.all(page.get())));
        } else if (request instanceof Request.Inspect inspect) {
            LeaseState lease = state.lease(inspect.id());
            List<ByteString> keys = inspect.withKeys() ? Reader.bounded().keysOf(lease) : List.of();
            return new Reply.OfLease(
                    state.clusterId(),
                    state.revision(),
                    new Lease(lease.id(), Duration.ofMillis(lease.ttlMillis()), leases.remaining(lease), keys));
        } else if (request instanceof Request.Status) {
            return new Reply.Status(state.status());
        }
        throw new StoreException(StoreException.Kind.INVALID, "request: a command must be proposed, not asked");
    }

    private void awaitTurn(State first, Request.AwaitTurn turn, Answer answer) {
        for (State state = first; ; state = waiters.state()) {
            List<Span> spans = new ArrayList<>(List.of(Span.of(turn.key())));
            // On a member that has not applied the put yet, an absent key is not gone.
            if (state.revision() >= turn.createRevision()) {
                KeyValue own = state.keys().get(turn.key());
                KeyValue before = predecessor(state, turn);
                boolean gone = own == null || own.createRevision() != turn.createRevision();
                if (gone || before == null) {
                    answer.future.complete(gone ? Reply.Turn.GONE : Reply.Turn.FIRST);
                    return;
                }
                spans.add(Span.of(before.key()));
            }
            if (answer.maybeWait(state, spans, Reply.Turn.WAITING, (next, quiet) -> awaitTurn(next, turn, answer))) {
                return;
            }
        }
    }

    /** The newest key of the queue that is older than the waiter's. Waiting for it alone wakes one waiter a handover. */
    private static @Nullable KeyValue predecessor(State state, Request.AwaitTurn turn) {
        KeyValue newest = null;
        for (KeyValue entry : state.keys().ascending(turn.queue())) {
            if (entry.createRevision() < turn.createRevision()
                    && (newest == null || entry.createRevision() > newest.createRevision())) {
                newest = entry;
            }
        }
        return newest;
    }

    private void awaitChanges(State first, Span span, Request.Cursor from, Answer answer) {
        Request.Cursor cursor = from;
        for (State state = first; ; state = waiters.state()) {
            Reply.Changes changes = Events.read(state, span, cursor, false);
            Request.Cursor next = changes.next();
            // The watch holds the events of a revision back until it knows that it has them all.
            boolean endsRevision = cursor.skip() > 0 && next.revision() > cursor.revision();
            // Progress is reported before a wait, which may be refused.
            boolean hasComeFar = next.revision() - from.revision() > FAR_REVISIONS;
            if (!changes.events().isEmpty() || next.revision() <= state.revision() || endsRevision || hasComeFar) {
                answer.future.complete(changes);
                return;
            }
            Waiters.Listener again = (later, quietRevision) -> awaitChanges(
                    later,
                    span,
                    quietRevision < next.revision() || next.skip() > 0
                            ? next
                            : new Request.Cursor(next.clusterId(), quietRevision + 1, 0),
                    answer);
            if (answer.maybeWait(state, List.of(span), changes, again)) {
                return;
            }
            cursor = next;
        }
    }

    private CompletableFuture<Reply> onWorker(Duration timeLeft, Consumer<Answer> work) {
        if (queued.get() >= MAX_QUEUED) {
            return CompletableFuture.completedFuture(new Reply.Refused(
                    StoreException.Kind.OVERLOADED,
                    MAX_QUEUED + " reads are queued on this member, which is the limit; try again"));
        }
        Answer answer = new Answer(timeLeft);
        owed.add(answer);
        var unused = answer.future.whenComplete((reply, failure) -> owed.remove(answer));
        if (closed) {
            answer.future.completeExceptionally(Failures.stopped());
        }
        answer.execute(() -> work.accept(answer));
        return answer.future;
    }

    /** Fails the answers that the worker has not reached in time. */
    void expire(long nowNanos) {
        for (Answer answer : List.copyOf(owed)) {
            if (nowNanos - answer.deadlineNanos >= 0) {
                answer.future.completeExceptionally(Failures.retryable(
                        RaftException.Kind.TIMED_OUT,
                        "the member did not get to the read in time; others read too much"));
            }
        }
    }

    void close() {
        closed = true;
        worker.close();
        List.copyOf(owed).forEach(answer -> answer.future.completeExceptionally(Failures.stopped()));
    }

    /** A reply in the making. */
    private final class Answer {
        final CompletableFuture<Reply> future = new CompletableFuture<>();
        final long deadlineNanos;

        /** When a wait ends. The rest of the time is for the reply's way back. */
        private final long waitEndNanos;

        Answer(Duration timeLeft) {
            deadlineNanos = clock.nanoTime() + timeLeft.toNanos();
            waitEndNanos = deadlineNanos - timeLeft.toNanos() / 2;
        }

        void execute(Runnable step) {
            queued.incrementAndGet();
            worker.execute(() -> {
                queued.decrementAndGet();
                try {
                    if (!future.isDone()) {
                        step.run();
                    }
                } catch (StoreException refusal) {
                    future.complete(Reply.Refused.of(refusal));
                } catch (RuntimeException | Error failure) {
                    future.completeExceptionally(failure);
                }
            });
        }

        /** Waits for a change, or replies {@code nothingYet} if the time is up. Returns false if the state is outdated. */
        boolean maybeWait(State seen, List<Span> spans, Reply nothingYet, Waiters.Listener again) {
            if (clock.nanoTime() - waitEndNanos >= 0) {
                future.complete(nothingYet);
                return true;
            }
            Waiters.Wait added =
                    new Waiters.Wait(spans, waitEndNanos, (state, quiet) -> execute(() -> again.onEnd(state, quiet)));
            return waiters.maybeAdd(added, seen);
        }
    }
}
