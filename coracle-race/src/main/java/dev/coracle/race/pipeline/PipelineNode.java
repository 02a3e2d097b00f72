package dev.coracle.race.pipeline;

import dev.coracle.race.Node;
import dev.coracle.race.Place;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * What is left of a cluster without consensus: the first node leads, whatever happens. It shows what the machine allows an
 * implementation of Raft that batches in the same way.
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
