package dev.coracle.race.pipeline;

import dev.coracle.race.Node;
import dev.coracle.race.Place;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A baseline that replicates without consensus: the first node is always the leader. It shows the best performance that
 * this machine allows a Raft implementation with the same batching.
 */
public final class PipelineNode implements Node {
    private final @Nullable PipelineLeader leader;

    /** Starts the node. */
    public PipelineNode(Place place) throws IOException, InterruptedException {
        if (place.number() == 0) {
            leader = new PipelineLeader(place);
        } else {
            leader = null;
            PipelineFollower.start(place);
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
