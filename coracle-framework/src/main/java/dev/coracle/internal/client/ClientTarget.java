package dev.coracle.internal.client;

import dev.coracle.Caller;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.client.ClusterBinding.MembersReply;
import dev.coracle.internal.command.QueryTask;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.TaskCalls;
import dev.coracle.internal.request.TaskCodec;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.rpc.MemberList;
import dev.coracle.internal.rpc.StaggeredCalls;
import dev.coracle.node.Failure;
import dev.coracle.transport.grpc.CallException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The member to which a client sends its requests: the leader, or a member that relays to it. Tracks pending calls, and
 * pings the member when it replies to none of them. A call gets its request's whole timeout, and is retried only if the
 * member becomes unresponsive or is replaced: retrying a call that is merely slow would add to the load.
 *
 * <p>A query may be the reason why the member has failed. So it is retried only when the member has said that it no longer
 * leads, or has fallen silent, and never if the member's last reply has named it as its slow query.
 */
final class ClientTarget {
    static final long TICK_NANOS = StaggeredCalls.STEP_NANOS;

    /** After this many ticks without a reply the member is pinged; after twice as many it gets no new requests. */
    static final int PING_TICKS = 2;

    /** After this many ticks without a request (30 s), the client stops watching and forgets the target. */
    static final int IDLE_TICKS = 150;

    /** How often (10 s) to look for a direct route instead of a relay, and to refresh a busy leader's member list. */
    private static final int REFRESH_TICKS = 50;

    /** After this time without a tick, the chain of ticks counts as broken. */
    private static final long UNWATCHED_NANOS = 10 * TICK_NANOS;

    static final Duration PING_TIMEOUT = Duration.ofSeconds(2);

    /** A pending call, which may be retried once the member has been silent for {@code retryAfterNanos}. */
    private final class Call extends PendingCalls.Call {
        final Attempt<?> attempt;
        final long retryAfterNanos;

        /** Null until the request is handed to the network. */
        volatile @Nullable CompletableFuture<byte[]> sent;

        /** Set before {@link #sent} is read, and read after that is set, so that one side cancels the request. */
        volatile boolean abandoned;

        Call(Attempt<?> attempt, long retryAfterNanos) {
            super(codecs);
            this.attempt = attempt;
            this.retryAfterNanos = retryAfterNanos;
        }

        @Override
        protected void onReply(byte[] reply) {
            if (pending.remove(this)) {
                replied(this, reply);
            }
        }

        @Override
        protected void onError(Throwable error) {
            if (pending.remove(this)) {
                failed(this, Calls.leaderFailure(error, found.list().leader()));
            }
        }
    }

    private final MembersReply found;
    private final boolean relays;
    private final ClientRoute route;
    private final Caller caller;
    private final Executor codecs;

    /** The thread that removes a call reports its outcome to the attempt. */
    private final PendingCalls<Call> pending = new PendingCalls<>();

    /** Written before {@link #pending} is read, and read after a call is added there, so no call goes unwatched. */
    private volatile boolean retired;

    private volatile boolean repliedSinceTick;
    private volatile boolean silent;
    private volatile long lastTickNanos;

    /** {@link MemberList#slowQuery} in the reply to the last ping. */
    private volatile long slowQuery;

    // Confined to the worker.
    private long ticks;
    private long lastReplyTick;
    private long lastUsedTick;
    private int stalledTicks;

    /** No ping is sent before this tick. A ping whose end was lost, for want of memory, thus blocks no later ones. */
    private long nextPingTick;

    /** Whether the member led at the last ping, so that a query may have begun since. False if it cannot tell of queries. */
    private boolean mayBeginQueries;

    ClientTarget(MembersReply found, ClientRoute route, Caller caller, Executor codecs) {
        this.found = found;
        this.relays = !found.isFromLeader();
        this.mayBeginQueries = mayBeginQueries(found);
        this.route = route;
        this.caller = caller;
        this.codecs = codecs;
        this.lastTickNanos = route.nanoTime();
    }

    private static boolean mayBeginQueries(MembersReply reply) {
        return reply.isFromLeader() && reply.list().reportsQueries();
    }

    /** The reply that led to the choice of this member. */
    MembersReply found() {
        return found;
    }

    boolean acceptsRequests() {
        return !retired && !silent;
    }

    boolean isRetired() {
        return retired;
    }

    /** Stops accepting requests. Pending calls are still watched. */
    void retire() {
        retired = true;
    }

    /** Each tick schedules the next, so a full heap can end them. Nothing would notice then that the member hangs. */
    void retireIfUnwatched(long nowNanos) {
        if (nowNanos - lastTickNanos > UNWATCHED_NANOS) {
            retire();
        }
    }

    boolean hasSameLeader(MembersReply other) {
        return other.clusterId() == found.clusterId()
                && other.list().leader() == found.list().leader();
    }

    /** Sends the attempt's request once. Any thread may call. */
    void send(Attempt<?> attempt, long tryNanos) {
        Call call = new Call(attempt, tryNanos);
        pending.add(call);
        if (retired) {
            fail(call, Replies.failure(Failure.Kind.NO_LEADER, found.address() + ": it no longer leads"));
            return;
        }
        long leftNanos = tryNanos + attempt.deadlineNanos() - attempt.tryDeadlineNanos();
        // Without relaying, a member of any version says at once that it no longer leads.
        CompletableFuture<byte[]> sent =
                TaskCalls.send(caller, found.clusterId(), found.address(), attempt.task(), relays, leftNanos);
        call.sent = sent;
        if (call.abandoned) {
            sent.cancel(false);
        }
        call.expect(sent);
    }

    private void replied(Call call, byte[] reply) {
        // The senders read this object's fields, and each write would take them out of their processors' caches.
        if (!repliedSinceTick) {
            repliedSinceTick = true;
        }
        if (isSlowQuery(call)) {
            slowQuery = 0;
        }
        Failure failure = TaskCodec.failureIn(reply);
        if (failure != null) {
            recordFailure(call.attempt, failure);
        }
        if (relays && failure != null && failure.kind() == Failure.Kind.UNKNOWN) {
            // The relay has lost its own call to the leader.
            onLost(call, failure);
        } else {
            call.attempt.onReply(reply, found.list().leader());
        }
    }

    private void failed(Call call, Failure failure) {
        recordFailure(call.attempt, failure);
        if (failure.kind() == Failure.Kind.UNKNOWN) {
            onLost(call, failure);
        } else {
            call.attempt.failed(failure);
        }
    }

    private void recordFailure(Attempt<?> attempt, Failure failure) {
        if (failure.certainty() == Failure.Certainty.UNKNOWN) {
            route.recordUnknownOutcome(attempt, found.clusterId());
        }
        switch (failure.kind()) {
            case NOT_LEADER, NO_LEADER, STOPPED -> retire();
            default -> {}
        }
    }

    private void fail(Call call, Failure failure) {
        if (abandon(call, failure)) {
            call.attempt.failed(failure);
        }
    }

    /** Returns false if the call has ended already. Otherwise the caller reports the outcome to its attempt. */
    private boolean abandon(Call call, Failure failure) {
        if (!pending.remove(call)) {
            return false;
        }
        call.abandoned = true;
        CompletableFuture<byte[]> sent = call.sent;
        if (sent != null) {
            sent.cancel(false);
        }
        recordFailure(call.attempt, failure);
        return true;
    }

    /** Ends a call whose member has gone or fallen silent. A query that ends its process at once is never named as slow. */
    private void onLost(Call call, Failure failure) {
        Attempt<?> attempt = call.attempt;
        if (isSlowQuery(call)) {
            attempt.failed(QueryTask.notRepeated("was keeping " + found.address() + " busy when that member failed"));
            return;
        }
        route.onLost(attempt, found.list().leader(), failure);
    }

    /** Fails all pending calls because the client is closed. Any thread may call. */
    void close() {
        retire();
        Failure failure = new Failure(
                Failure.Kind.UNKNOWN, found.list().leader(), "the client was closed before the reply arrived");
        oldestFirst().forEach(call -> fail(call, failure));
    }

    private List<Call> oldestFirst() {
        return pending.stream()
                .sorted(Comparator.comparingLong(call -> call.attempt.number()))
                .toList();
    }

    /** Records that the member has replied. Called on the worker. */
    void markAlive() {
        lastReplyTick = ticks;
        silent = false;
    }

    /** Watches the member until it is retired and has no pending calls. */
    void watch() {
        route.schedule(this::tick, TICK_NANOS);
    }

    private void tick() {
        ticks++;
        lastTickNanos = route.nanoTime();
        if (repliedSinceTick) {
            repliedSinceTick = false;
            lastUsedTick = ticks;
            stalledTicks = 0;
            markAlive();
        } else if (!pending.isEmpty()) {
            lastUsedTick = ticks;
            stalledTicks = acceptsRequests() && onlyWaits() ? 0 : stalledTicks + 1;
        } else {
            stalledTicks = 0;
        }
        if (ticks - lastUsedTick > IDLE_TICKS) {
            retire();
        }
        if (retired && pending.isEmpty()) {
            route.forget(this);
            return;
        }
        watch();
        long silentTicks = ticks - lastReplyTick;
        silent = silentTicks >= 2 * PING_TICKS;
        boolean refresh = ticks % REFRESH_TICKS == 0;
        if (silentTicks >= PING_TICKS || refresh) {
            ping();
        }
        if (stalledTicks > 1) {
            retryStalledCalls(silentTicks * TICK_NANOS);
        }
        if (stalledTicks > 1 || (refresh && relays)) {
            route.searchUnlessReplaced(this);
        }
    }

    /** Whether all pending calls are polls. For those, only the pings tell whether the member is well. */
    private boolean onlyWaits() {
        return pending.stream().allMatch(call -> call.attempt.task().mayWait());
    }

    private void retryStalledCalls(long silentNanos) {
        boolean replaced = route.hasOtherLeaderThan(this);
        for (Call call : oldestFirst()) {
            boolean retryDue = replaced || silentNanos >= call.retryAfterNanos;
            boolean mayStillBegin = mayBeginQueries && !silent && call.attempt.task() instanceof QueryTask<?>;
            boolean ends = isSlowQuery(call)
                    ? replaced && silent
                    : retryDue && call.attempt.task().isIdempotent() && !mayStillBegin;
            if (ends) {
                Failure failure = new Failure(
                        Failure.Kind.TIMED_OUT, found.list().leader(), found.address() + ": no answer in time");
                // A relay that answers says nothing about the leader behind it.
                if (!silent && !relays) {
                    fail(call, failure);
                } else if (abandon(call, failure)) {
                    onLost(call, failure);
                }
            }
        }
    }

    private boolean isSlowQuery(Call call) {
        long slow = slowQuery;
        return slow != 0
                && call.attempt.task() instanceof QueryTask<?> task
                && MemberList.fingerprint(task.query()) == slow;
    }

    private void ping() {
        if (ticks < nextPingTick) {
            return;
        }
        nextPingTick = ticks + 2 * PING_TIMEOUT.toNanos() / TICK_NANOS;
        var unused = Calls.members(caller, found.clusterId(), found.address(), PING_TIMEOUT)
                .whenComplete((list, error) -> route.schedule(
                        () -> {
                            nextPingTick = 0;
                            if (error == null) {
                                markAlive();
                                MembersReply reply = new MembersReply(found.clusterId(), found.address(), list);
                                slowQuery = list.slowQuery();
                                mayBeginQueries = mayBeginQueries(reply);
                                if (!route.cluster().accept(reply) || !hasSameLeader(reply)) {
                                    retire();
                                }
                            } else if (stalledTicks == 0 && Calls.is(CallException.Kind.OVERLOADED, error)) {
                                // With stalled calls, the refusal may come from this client's own limit instead.
                                markAlive();
                            }
                        },
                        0));
    }
}
