package dev.coracle.node.internal.base;

import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;

/** Factory methods for the {@link Failure} objects that describe failed requests. */
public final class RequestFailureFactory {
    private RequestFailureFactory() {}

    /** Creates a failure that does not name a leader. */
    public static Failure of(Failure.Kind kind, String text) {
        return new Failure(kind, RawNode.NONE, text);
    }
}
