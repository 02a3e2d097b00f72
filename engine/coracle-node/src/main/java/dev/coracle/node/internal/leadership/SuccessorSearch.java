package dev.coracle.node.internal.leadership;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.base.RaftTickClock;
import dev.coracle.raft.RawNode;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Repeatedly probes the voters in the background, and keeps the latest result. Used only by the node's event loop. */
final class SuccessorSearch {
    private final long id;
    private final long intervalTicks;
    private final NodeState nodeState;
    private final RaftTickClock ticks;

    private @Nullable Function<List<Long>, CompletableFuture<Long>> probe;
    private @Nullable CompletableFuture<Long> pending;
    private @Nullable Long result;
    private long nextTick;

    SuccessorSearch(NodeSettings settings, NodeState nodeState, RaftTickClock ticks) {
        this.id = settings.id;
        this.intervalTicks = settings.electionTicks / 2;
        this.nodeState = nodeState;
        this.ticks = ticks;
    }

    void enable(Function<List<Long>, CompletableFuture<Long>> newProbe) {
        probe = newProbe;
    }

    boolean isEnabled() {
        return probe != null;
    }

    /** Collects a finished probe, and starts the next one if it is due. */
    void advance(Collection<Long> excluded) {
        if (pending != null && pending.isDone()) {
            result = pending.exceptionally(failure -> RawNode.NONE).join();
            pending = null;
        }
        if (probe != null && pending == null && ticks.now() >= nextTick) {
            nextTick = ticks.now() + intervalTicks;
            pending = probe.apply(nodeState.configuration().voters().stream()
                    .filter(voter -> voter != id && !excluded.contains(voter))
                    .toList());
        }
    }

    /** Returns the voter that the latest probe has found, 0 if it has found none, or null if no probe has finished. */
    @Nullable
    Long result() {
        return result;
    }

    void reset() {
        pending = null;
        result = null;
    }
}
