package dev.coracle.store.internal.member;

import dev.coracle.Consistency;
import dev.coracle.Raft;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.store.internal.client.StoreCallTrace;
import dev.coracle.store.internal.client.StoreErrorMessagePrefix;
import dev.coracle.store.internal.client.StoreLogging;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes the queries of a process that runs a member. Queries go to the member's local state unless the member is
 * lagging, in which case they go to the leader. Thread-safe.
 *
 * <p>The fallback matters if the member's disk hangs or is full. The member's state then stops changing, so the process
 * would never see that it has been granted a lock. It would still renew its lease, and so would block the lock for
 * everyone.
 */
final class LocalQueryRouter {
    private static final Logger LOG = LoggerFactory.getLogger(StoreLogging.NAME);

    /** The member counts as lagging if a linearizable read takes longer than this. */
    private static final Duration PATIENCE = Duration.ofSeconds(1);

    private static final long PROBE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * A linearizable read that is made only to test whether the local member is lagging. Also holds the term and the
     * time at which the read started.
     */
    private record Probe(CompletableFuture<?> read, long term, long sentNanos) {}

    private final Raft<Request, StoreResponse, ?> raft;
    private final StoreStateMachine machine;
    private final World world;

    /**
     * The long polls that are waiting on the local member's state. The set is empty while the member is lagging.
     * Guarded by the set itself.
     */
    private final Set<CompletableFuture<StoreResponse>> polls = new LinkedHashSet<>();

    /** Whether the member is lagging. Written by the ticker thread, while it holds the lock on {@link #polls}. */
    private volatile boolean behind;

    /**
     * Whether the member should be checked for lag again. Set when a local read times out or {@link #isBehind} is
     * called, and cleared when the next check starts.
     */
    private volatile boolean doubted;

    /** The latest read that tests whether this member is lagging, or null. Used only on the ticker thread. */
    private @Nullable Probe probe;

    LocalQueryRouter(Raft<Request, StoreResponse, ?> raft, StoreStateMachine machine, World world) {
        this.raft = raft;
        this.machine = machine;
        this.world = world;
    }

    // No failure is lost by ignoring the inner future, because its outcome is passed on to the returned future.
    @SuppressWarnings("FutureReturnValueIgnored")
    CompletableFuture<StoreResponse> ask(Request.Question question, Consistency consistency, Duration timeout) {
        if (consistency == Consistency.STALE) {
            return raft.read(consistency, unused -> machine.queryAsync(question, timeout), timeout)
                    .thenCompose(this::offTheWorker);
        } else if (behind) {
            return raft.query(question, timeout);
        }
        StoreCallTrace call = StoreCallTrace.current();
        long sentNanos = world.clock().nanoTime();
        long patienceNanos = Math.max(1, Math.min(PATIENCE.toNanos(), timeout.toNanos() / 2));
        return raft.read(consistency, unused -> machine.queryAsync(question, timeout), Duration.ofNanos(patienceNanos))
                .handle((answer, failure) -> {
                    if (failure == null) {
                        return offTheWorker(answer);
                    }
                    long passedNanos = world.clock().nanoTime() - sentNanos;
                    if (passedNanos < patienceNanos / 2 || passedNanos >= timeout.toNanos()) {
                        return CompletableFuture.<StoreResponse>failedFuture(failure);
                    }
                    doubted = true;
                    return StoreCallTrace.within(call, () -> raft.query(question, timeout.minusNanos(passedNanos)));
                })
                .thenCompose(Function.identity());
    }

    CompletableFuture<StoreResponse> poll(Request.Question question, Duration timeout) {
        if (!behind) {
            CompletableFuture<StoreResponse> answer = machine.queryAsync(question, timeout);
            if (answer.isDone() || maybeAdd(answer)) {
                CompletableFuture<StoreResponse> reply = offTheWorker(answer);
                var unused = reply.whenComplete((done, failure) -> forget(answer));
                return reply;
            }
            answer.cancel(false);
        }
        return raft.poll(question, timeout);
    }

    private boolean maybeAdd(CompletableFuture<StoreResponse> answer) {
        synchronized (polls) {
            return !behind && polls.add(answer);
        }
    }

    @SuppressWarnings("CollectionUndefinedEquality") // The futures are deliberately compared by identity.
    private void forget(CompletableFuture<StoreResponse> answer) {
        // Cancel the long poll, so that it no longer counts toward the member's limit on waiting long polls.
        answer.cancel(false);
        synchronized (polls) {
            polls.remove(answer);
        }
    }

    /**
     * Returns a future that completes like {@code answer}, but on another thread. The caller's callbacks then cannot
     * delay the worker thread that serves all queries.
     */
    private CompletableFuture<StoreResponse> offTheWorker(CompletableFuture<StoreResponse> answer) {
        return answer.isDone()
                ? answer
                : answer.whenCompleteAsync(
                        (reply, failure) -> {}, world.threads().dependents());
    }

    /** Returns whether the member was lagging behind the leader at the last check, and requests a new check. */
    boolean isBehind() {
        doubted = true;
        return behind;
    }

    /**
     * Tests with a linearizable read whether the member is lagging. The test runs only if the member was lagging, is
     * suspected of lagging, or has waiting long polls.
     */
    void tick(long nowNanos) {
        Probe last = probe;
        if (last != null) {
            // A bug or error in the framework could leave the probe read pending forever. Stop waiting for it after
            // three times its timeout.
            long waitNanos = last.read.isDone() ? PROBE_INTERVAL_NANOS : 3 * PATIENCE.toNanos();
            if (nowNanos - last.sentNanos < waitNanos) {
                return;
            }
            // Do not count a failed probe read as lag if an election took place meanwhile. Do not count it on the
            // leader either, because the leader has no other member to send its queries to.
            boolean failed = last.read.isCompletedExceptionally() && !raft.isLeader();
            setBehind(failed
                    && (behind || (raft.term() == last.term && raft.leader().isPresent())));
            probe = null;
        }
        if ((behind || doubted || hasPolls()) && raft.leader().isPresent() && (behind || !raft.isLeader())) {
            doubted = false;
            probe = new Probe(raft.read(Consistency.LINEARIZABLE, unused -> true, PATIENCE), raft.term(), nowNanos);
        }
    }

    private boolean hasPolls() {
        synchronized (polls) {
            return !polls.isEmpty();
        }
    }

    private void setBehind(boolean now) {
        if (now == behind) {
            return;
        }
        List<CompletableFuture<StoreResponse>> open;
        synchronized (polls) {
            open = List.copyOf(polls);
            polls.clear();
            behind = now;
        }
        // Fail the long polls that wait on the local state with a retryable error. Their callers then send them again,
        // and they are routed to the leader.
        open.forEach(answer -> answer.completeExceptionally(StoreErrorMessagePrefix.STARTING.exception()));
        if (now) {
            LOG.warn("this process's member is lagging, so its locks, watches and reads use the leader");
        } else {
            LOG.info("this process's member has caught up");
        }
    }
}
