package dev.coracle.internal.version;

import dev.coracle.World;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.settings.Version;
import dev.coracle.internal.state.Replica;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes the cluster require {@link Version#CHECKPOINTS} as soon as all members have disk-based state machines. */
public final class CheckpointSwitch {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private final NodeSlot node;
    private final Replica<?, ?> replica;
    private final VersionGate gate;
    private final World.Worker worker;
    private final Timing timing;
    private final AtomicBoolean explained = new AtomicBoolean();

    public CheckpointSwitch(
            NodeSlot node, Replica<?, ?> replica, VersionGate gate, World.Worker worker, Timing timing) {
        this.node = node;
        this.replica = replica;
        this.gate = gate;
        this.worker = worker;
        this.timing = timing;
    }

    /**
     * Tries to require checkpoints once per election timeout while this member is the leader, until any member has
     * succeeded.
     */
    public void poll() {
        if (replica.required().covers(Version.CHECKPOINTS)) {
            return;
        }
        RaftNode running = node.get();
        if (running != null && running.view().leader() == node.id()) {
            gate.pass(
                    Version.CHECKPOINTS,
                    timing.requestDeadlineNanos(),
                    Replies.of(none -> {}, this::explain),
                    () -> {});
        }
        worker.schedule(this::poll, timing.electionNanos());
    }

    private void explain(Failure failure) {
        if (explained.compareAndSet(false, true)) {
            LOG.info("the cluster cannot require checkpoints yet, and tries again by itself: {}", failure.text());
        }
    }
}
