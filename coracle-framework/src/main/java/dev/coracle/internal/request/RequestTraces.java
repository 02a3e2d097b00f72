package dev.coracle.internal.request;

import dev.coracle.Member;
import dev.coracle.RequestObserver;
import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import org.jspecify.annotations.Nullable;

/**
 * Starts the traces of one group's requests.
 *
 * @param observer null if nobody observes them
 * @param group empty unless it is a host's group
 */
public record RequestTraces(@Nullable RequestObserver observer, String group) {
    public static final RequestTraces NONE = new RequestTraces(null, "");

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
                trace.onLeader(hosted ? ReplicaRow.hostOf(id) : id);
            }
        }

        void onRetry(Failure failure) {
            trace.onRetry(failure.kind().name());
        }

        /** A local read, or a command that has waited in the node for an election, was sent to nobody. So the origin is asked. */
        void end(String outcome, RequestOrigin origin) {
            Member known = hasLeader ? null : origin.leader(RawNode.NONE);
            if (known != null) {
                onLeader(known.id());
            }
            trace.onEnd(outcome);
        }
    }

    @Nullable
    Started start(RequestObserver.Kind kind) {
        RequestObserver.Trace trace =
                observer == null ? null : observer.onStart(kind, group.isEmpty() ? Kinds.APPLICATION : group);
        return trace == null ? null : new Started(trace, !group.isEmpty());
    }
}
