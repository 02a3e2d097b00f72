package dev.coracle.node.transport;

import dev.coracle.node.Failure;
import dev.coracle.node.Reply;

/**
 * The reply to pass to {@code RaftNode.read} for a request that a follower has forwarded. If the node leads in
 * {@code term} and forms a quorum with that follower, the read needs no round of heartbeats.
 *
 * @param term the term in the follower's view. It must have been read after the request began and before the follower's
 *     node stopped, or else the read may be stale
 * @param reply receives the read's outcome
 */
public record ForwardedRead(long follower, long term, Reply<Long> reply) implements Reply<Long> {
    @Override
    public void done(Long applied) {
        reply.done(applied);
    }

    @Override
    public void failed(Failure failure) {
        reply.failed(failure);
    }
}
