package dev.coracle.race.pipeline;

import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkNodeConfig;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A baseline that replicates without consensus: the first node is always the leader. It shows the best performance that
 * this machine allows a Raft implementation with the same batching.
 */
public final class ReplicationBaselineNode implements BenchmarkNode {
    private final @Nullable ReplicationBaselineLeader leader;

    /** Starts the node. */
    public ReplicationBaselineNode(BenchmarkNodeConfig place) throws IOException, InterruptedException {
        if (place.number() == 0) {
            leader = new ReplicationBaselineLeader(place);
        } else {
            leader = null;
            ReplicationBaselineFollower.start(place);
        }
    }

    @Override
    public boolean isLeading() {
        return leader != null;
    }

    @Override
    public CompletableFuture<?> propose(byte[] command) {
        return Objects.requireNonNull(leader, "this node leads").propose(command);
    }
}
