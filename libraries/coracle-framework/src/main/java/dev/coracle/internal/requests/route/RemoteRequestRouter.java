package dev.coracle.internal.requests.route;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.records.ClientSchema;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.RequestRetryQueue;
import dev.coracle.internal.requests.retry.ResultDecoder;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.node.Failure;
import dev.coracle.node.transport.ByteBudget;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Sends each attempt of a group's requests to the destination chosen by a {@link LeaderLocator}. This router owns no
 * threads, timers or connections. Thread-safe.
 */
public final class RemoteRequestRouter extends LeaderRequestRouter {
    /**
     * One group's share of a client's limit on concurrent calls. The limit reuses {@code ByteBudget}, by counting each
     * call as {@code CALL_UNITS} bytes.
     */
    public record Limit(ByteBudget.Share calls, String group) {
        public static final int CALL_UNITS = 1024;
        public static final Limit NONE = new Limit(ByteBudget.Share.UNLIMITED, "");
    }

    final RequestClockAndTimeouts sender;
    final ResultDecoder results;
    final Limit limit;
    final FollowerTermAttacher terms;

    /**
     * For each pending query, the first member that may have crashed because of it: a member that received the query
     * and then failed without responding.
     */
    final Map<RetryingRequest<?>, InFlightCall.Suspect> lostAt = Collections.synchronizedMap(new WeakHashMap<>());

    /**
     * For each request with an unknown outcome, the ID of the cluster that may have applied it. Only that cluster can
     * deduplicate a retry.
     */
    final Map<RetryingRequest<?>, Long> unknownIn = Collections.synchronizedMap(new WeakHashMap<>());

    private final LeaderLocator locator;
    private final @Nullable ClientSchemaCheck schemas;
    private final RemoteRequestRouter stale;

    /**
     * Creates the router for one group's requests.
     *
     * @param parked the requests that are waiting for a retry. {@code locator} wakes them when it learns of a leader
     */
    public RemoteRequestRouter(
            RequestClockAndTimeouts sender,
            LeaderLocator locator,
            RequestRetryQueue parked,
            ResultDecoder results,
            Limit limit,
            ClientSchema schema) {
        super(parked);
        this.sender = sender;
        this.locator = locator;
        this.results = results;
        this.limit = limit;
        terms = new FollowerTermAttacher(locator);
        schemas = schema.isNone() ? null : new ClientSchemaCheck(this, schema);
        stale = servesStaleQueries()
                ? this
                : new RemoteRequestRouter(
                        sender, new StaleReadLocator(locator, sender), parked, results, limit, schema);
    }

    boolean servesStaleQueries() {
        return locator instanceof StaleReadLocator;
    }

    @Override
    public LeaderRequestRouter forStaleQueries() {
        return stale;
    }

    @Override
    public long nanoTime() {
        return sender.clock().nanoTime();
    }

    @Override
    public long firstTryNanos() {
        return sender.firstTryNanos();
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        sender.timer().schedule(task, delayNanos);
    }

    @Override
    public boolean hasStopped() {
        return sender.hasStopped().getAsBoolean();
    }

    @Override
    public Failure notRunning() {
        return sender.notRunning().get();
    }

    @Override
    public boolean knowsLeader(long expected) {
        return locator.knowsLeader(expected);
    }

    @Override
    public <T extends @Nullable Object> void send(RetryingRequest<T> attempt, long leftNanos) {
        long nowNanos = attempt.tryDeadlineNanos() - leftNanos;
        RequestDestination destination = locator.locate(attempt, nowNanos);
        if (destination == null || (schemas != null && !schemas.admits(attempt, destination))) {
            return;
        }
        long clusterId = destination.target().peer.clusterId;
        if (attempt.hasUnknownOutcome() && unknownIn.getOrDefault(attempt, clusterId) != clusterId) {
            // The cluster was restored from a backup after an earlier attempt ended with an unknown outcome. Do not
            // retry, because the restored cluster cannot tell whether the old cluster applied that attempt. The caller
            // sees an unknown outcome.
            attempt.failed(ReplyCallbackFactory.refused(
                    "the cluster that may have applied the request was replaced by a restored one"));
        } else if (limit.calls.tryTake(Limit.CALL_UNITS)) {
            new InFlightCall(this, attempt, destination, nowNanos, leftNanos).send();
        } else {
            attempt.failed(ReplyCallbackFactory.failure(
                    Failure.Kind.OVERLOADED,
                    "group \"" + limit.group + "\": " + limit.calls.limit() / Limit.CALL_UNITS
                            + " requests are pending, which is its share of the client's limit"));
        }
    }

    /**
     * Fails the requests that are waiting for a retry or decoding their result. Called after the client has been
     * closed.
     */
    public void close() {
        parked().stopAll(notRunning());
        overruns().check();
        stale.overruns().check();
        closed.complete(true);
    }
}
