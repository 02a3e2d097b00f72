package dev.coracle.internal.requests.route;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.records.ClientSchema;
import dev.coracle.internal.requests.retry.FetchSchemaTask;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.node.Failure;
import org.jspecify.annotations.Nullable;

/**
 * Compares a client's schema with the leader's, before the first command or query that the leader receives. The
 * comparison is repeated if the leader changes, or may have restarted. Thread-safe.
 */
final class ClientSchemaCheck {
    /** One run of a leader's process, as far as a client can tell. */
    private record Leader(MonitoredPeer peer, int epoch, long clusterId, long id) {
        static Leader of(RequestDestination destination) {
            RequestTargetMember target = destination.target();
            return new Leader(target.peer, target.peer.epoch(), target.clusterId, destination.leader());
        }

        @SuppressWarnings("ReferenceEquality")
        boolean isAt(RequestDestination destination) {
            RequestTargetMember target = destination.target();
            return peer == target.peer
                    && epoch == peer.epoch()
                    && clusterId == target.clusterId
                    && id == destination.leader();
        }
    }

    /**
     * The outcome of a comparison. It holds for all requests that have waited for it, wherever they are sent next,
     * except for stale queries. Later requests repeat the comparison after a refusal.
     */
    private record Verdict(
            @Nullable Leader leader,
            long lastRequest,
            @Nullable String refusal) {}

    private final RemoteRequestRouter route;
    private final ClientSchema schema;
    private volatile Verdict verdict = new Verdict(null, Long.MIN_VALUE, null);

    // The following fields are guarded by this.
    private boolean asking;
    private @Nullable Leader asked;
    private long lastWaiting = Long.MIN_VALUE;
    private String delay = "the leader has not sent its schema yet";

    ClientSchemaCheck(RemoteRequestRouter route, ClientSchema schema) {
        this.route = route;
        this.schema = schema;
    }

    /** Returns whether an attempt may be sent. If not, this method has failed it or scheduled its retry. */
    boolean admits(RetryingRequest<?> attempt, RequestDestination destination) {
        if (attempt.task() instanceof FetchSchemaTask) {
            synchronized (this) {
                asked = Leader.of(destination);
            }
            return true;
        }
        Verdict known = verdict;
        if (!attempt.task().rpc().usesCodecs() || (known.leader != null && known.leader.isAt(destination))) {
            return true;
        }
        // A stale query that one member declines goes to another, which may run a different version.
        if (attempt.number() > known.lastRequest || (known.leader != null && route.servesStaleQueries())) {
            await(attempt);
        } else if (known.refusal != null) {
            attempt.giveUp(ReplyCallbackFactory.refused(known.refusal));
        } else {
            return true;
        }
        return false;
    }

    private void await(RetryingRequest<?> attempt) {
        boolean asks;
        String reason;
        synchronized (this) {
            lastWaiting = Math.max(lastWaiting, attempt.number());
            asks = !asking;
            asking = true;
            reason = delay;
        }
        attempt.failed(ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, reason));
        if (asks) {
            new RetryingRequest<>(
                            route,
                            FetchSchemaTask.REQUEST,
                            attempt.deadlineNanos(),
                            ReplyCallbackFactory.of(leader -> decide(schema.refusal(leader)), this::onFailure))
                    .begin();
        }
    }

    private void onFailure(Failure failure) {
        if (failure.certainty() == Failure.Certainty.NOT_DONE) {
            // Whatever refuses this request, such as a missing role, refuses the waiting ones with a better message.
            synchronized (this) {
                asked = null;
            }
            decide(null);
        } else {
            synchronized (this) {
                asking = false;
                delay = "the leader has not sent its schema: " + failure.text();
            }
        }
    }

    private void decide(@Nullable String refusal) {
        synchronized (this) {
            verdict = new Verdict(refusal == null ? asked : null, lastWaiting, refusal);
            asking = false;
        }
        route.parked().wakeAll();
    }
}
