package dev.coracle.store.internal.member;

import com.google.protobuf.ByteString;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.Clock;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Lease;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.LongPollKind;
import dev.coracle.store.internal.model.LeaseState;
import dev.coracle.store.internal.model.ReadAndConditionExecutor;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.RevisionHistory;
import dev.coracle.store.internal.model.StoreRequestValidator;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.model.StoreState;
import dev.coracle.store.internal.model.WatchEventPageReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Serves queries from a member's state. Queries that take constant or logarithmic time run on the caller's thread,
 * which may be the state machine's thread. The rest run on three separate {@link QueryWorker}s, so that they do not
 * delay each other: one for slow reads, one for watches, and one for lock waiters.
 */
public final class StoreQueryHandler {
    private static final int FAR_REVISIONS = 1000;

    private final KeyChangeWaiters waiters;
    private final LeaseExpiryTracker leases;
    private final LockQueueIndex queues;
    private final QueryWorker reads;
    private final QueryWorker watches;
    private final QueryWorker turns;

    StoreQueryHandler(
            KeyChangeWaiters waiters,
            LeaseExpiryTracker leases,
            LockQueueIndex queues,
            World.Threads threads,
            Clock clock) {
        this.waiters = waiters;
        this.leases = leases;
        this.queues = queues;
        reads = new QueryWorker("reads", 0, threads, waiters, clock);
        watches = new QueryWorker("watches", LongPollKind.WATCHES.places(), threads, waiters, clock);
        turns = new QueryWorker("waiters", LongPollKind.WAITERS.places(), threads, waiters, clock);
    }

    /** Runs a query. If the query is invalid or the member is overloaded, the query is refused. */
    CompletableFuture<StoreResponse> answer(StoreState state, Request request, Duration timeLeft) {
        try {
            if (request instanceof Request.AwaitTurn turn) {
                return turns.begin(
                        timeLeft, LongPollKind.placesOf(turn), answer -> awaitTurn(waiters.state(), turn, answer));
            } else if (request instanceof Request.AwaitChanges changes) {
                return watches.begin(
                        timeLeft,
                        LongPollKind.placesOf(changes),
                        answer -> awaitChanges(waiters.state(), changes.span(), changes.from(), answer));
            }
            return isQuick(request)
                    ? CompletableFuture.completedFuture(read(state, request))
                    : reads.begin(timeLeft, 0, answer -> answer.complete(read(state, request)));
        } catch (StoreException refusal) {
            return CompletableFuture.completedFuture(StoreResponse.Refused.of(refusal));
        } catch (Error error) {
            return CompletableFuture.completedFuture(QueryWorker.failedWith(error));
        }
    }

    private static boolean isQuick(Request request) {
        return request instanceof Request.Status
                || (request instanceof Request.Inspect inspect && !inspect.withKeys())
                || (request instanceof Request.Page page && page.get().span().isSingle())
                || (request instanceof Request.Read read && onlyFindsKeys(read.txn()));
    }

    /**
     * Returns whether a transaction only checks whether single keys exist. Processes verify their locks with such
     * transactions, and could lose the locks if the transactions had to wait behind slow reads.
     */
    private static boolean onlyFindsKeys(Op.Txn txn) {
        return txn.conditions().isEmpty()
                && txn.success().stream()
                        .allMatch(op -> op instanceof Op.Get get
                                && get.span().isSingle()
                                && get.content() != Op.Get.Content.ENTRIES);
    }

    private StoreResponse read(StoreState state, Request request) {
        StoreRequestValidator.check(request);
        if (request instanceof Request.Read read) {
            return new StoreResponse.Ran(
                    state.clusterId(), ReadAndConditionExecutor.bounded().read(state, read.txn()));
        } else if (request instanceof Request.Page page) {
            return new StoreResponse.Ran(
                    state.clusterId(), ReadAndConditionExecutor.paged().read(state, Op.all(page.get())));
        } else if (request instanceof Request.Inspect inspect) {
            LeaseState lease = state.lease(inspect.id());
            List<ByteString> keys =
                    inspect.withKeys() ? ReadAndConditionExecutor.bounded().keysOf(lease) : List.of();
            return new StoreResponse.OfLease(
                    state.clusterId(),
                    state.revision(),
                    new Lease(lease.id(), Duration.ofMillis(lease.ttlMillis()), leases.remaining(lease), keys));
        } else if (request instanceof Request.Status) {
            return new StoreResponse.Status(state.status());
        }
        throw new StoreException(StoreException.Kind.INVALID, "request: a command must be proposed, not asked");
    }

    private void awaitTurn(StoreState first, Request.AwaitTurn turn, QueryWorker.PendingQuery answer) {
        for (StoreState state = first; ; state = waiters.state()) {
            List<Span> spans = new ArrayList<>(List.of(Span.of(turn.key())));
            // Check the waiter's position in the lock's queue only after this member has applied the write that created
            // the waiter's key. Before that, the key would be missing, and would wrongly appear to have been deleted.
            if (state.revision() >= turn.createRevision()) {
                KeyValue own = state.keys().get(turn.key());
                KeyValue before = queues.before(state.history(), state.revision(), turn.queue(), turn.createRevision());
                boolean gone = own == null || own.createRevision() != turn.createRevision();
                if (gone || before == null) {
                    answer.complete(gone ? StoreResponse.Turn.GONE : StoreResponse.Turn.FIRST);
                    return;
                }
                leases.prefer(before.lease());
                spans.add(Span.of(before.key()));
            }
            if (answer.maybeWait(
                    state, spans, StoreResponse.Turn.WAITING, (next, quiet) -> awaitTurn(next, turn, answer))) {
                return;
            }
        }
    }

    private void awaitChanges(StoreState first, Span span, Request.Cursor from, QueryWorker.PendingQuery answer) {
        Request.Cursor cursor = from;
        for (StoreState state = first; ; state = waiters.state()) {
            StoreResponse.Changes changes = WatchEventPageReader.read(state, span, cursor, false);
            Request.Cursor next = changes.next();
            // The previous reply may have ended in the middle of a revision. The client then buffers that revision's
            // events until it learns that there are no more. So reply as soon as the scan has passed that revision,
            // even with no new events.
            boolean endsRevision = cursor.skip() > 0 && next.revision() > cursor.revision();
            // If the scan has skipped many revisions without finding an event, reply now so that the client learns the
            // new cursor. Waiting for changes instead could fail with an overload, and the client's retry would then
            // scan those revisions again.
            boolean hasComeFar = next.revision() - from.revision() > farRevisions(state.history());
            if (!changes.events().isEmpty() || next.revision() <= state.revision() || endsRevision || hasComeFar) {
                answer.complete(changes);
                return;
            }
            KeyChangeWaiters.Listener again = (later, quietRevision) -> awaitChanges(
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

    /**
     * Returns the number of consecutive revisions without a matching event after which a watch gets an empty reply,
     * just to advance its cursor. If the history has ever been compacted, the result is at most a quarter of the
     * history's length. This keeps the next compaction from dropping the revision at the cursor.
     */
    private static long farRevisions(RevisionHistory history) {
        return history.compacted() == 0
                ? FAR_REVISIONS
                : Math.min(FAR_REVISIONS, (history.newest() - history.oldest()) / 4);
    }

    /** Ends expired long-poll waits, and fails the queries whose deadline has passed. */
    void expire() {
        turns.expire();
        watches.expire();
        reads.expire();
    }

    void close() {
        turns.close();
        watches.close();
        reads.close();
    }
}
