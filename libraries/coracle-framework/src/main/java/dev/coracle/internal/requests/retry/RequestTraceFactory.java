package dev.coracle.internal.requests.retry;

import dev.coracle.Member;
import dev.coracle.RequestObserver;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import org.jspecify.annotations.Nullable;

/**
 * Starts a trace for each request of one group.
 *
 * @param observer the application's observer, or null if requests are not traced
 * @param group the name of the hosted group, or empty for a standalone cluster
 */
public record RequestTraceFactory(@Nullable RequestObserver observer, String group) {
    public static final RequestTraceFactory NONE = new RequestTraceFactory(null, "");

    /** The trace of one request. */
    public static final class Started {
        private final RequestObserver.Trace trace;
        private final boolean hosted;
        private volatile boolean hasLeader;

        private Started(RequestObserver.Trace trace, boolean hosted) {
            this.trace = trace;
            this.hosted = hosted;
        }

        void onLeader(long id) {
            hasLeader = id != RawNode.NONE;
            if (hasLeader) {
                trace.onLeader(hosted ? MemberIds.hostOf(id) : id);
            }
        }

        void onRetry(Failure failure) {
            trace.onRetry(failure.kind().name());
        }

        /**
         * Ends the trace. If no leader has been recorded for the request, the trace reports the leader that
         * {@code origin} currently knows. No leader is recorded for local reads, or for commands that were waiting for
         * an election.
         */
        void end(String outcome, RequestEntryPoint origin) {
            Member known = hasLeader ? null : origin.leader(RawNode.NONE);
            if (known != null) {
                onLeader(known.id());
            }
            trace.onEnd(outcome);
        }
    }

    @Nullable
    Started start(RequestObserver.Kind kind) {
        return start(kind, null);
    }

    /**
     * Starts a trace for a request. If the request is a {@code DecidingStateMachine.Named}, the trace includes its
     * class name.
     */
    @Nullable
    Started start(RequestObserver.Kind kind, @Nullable Object request) {
        if (observer == null) {
            return null;
        }
        String target = group.isEmpty() ? ApplicationKindCompatibility.APPLICATION : group;
        RequestObserver.Trace trace = request instanceof DecidingStateMachine.Named named
                ? observer.onStart(kind, target, named.className())
                : observer.onStart(kind, target);
        return trace == null ? null : new Started(trace, !group.isEmpty());
    }
}
