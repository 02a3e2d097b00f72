package dev.coracle.internal.requests.version;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Raises the cluster's required version as soon as all members support it, without waiting for a request that needs it. */
public final class RequiredVersionActivator {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final CompatibilityVersion version;
    private final DeferredRaftNodeReference node;
    private final ReplicatedState<?, ?> replica;
    private final CommandVersionGate gate;
    private final World.Worker worker;
    private final MemberTiming timing;
    private final AtomicBoolean explained = new AtomicBoolean();

    public RequiredVersionActivator(
            CompatibilityVersion version,
            DeferredRaftNodeReference node,
            ReplicatedState<?, ?> replica,
            CommandVersionGate gate,
            World.Worker worker,
            MemberTiming timing) {
        this.version = version;
        this.node = node;
        this.replica = replica;
        this.gate = gate;
        this.worker = worker;
        this.timing = timing;
    }

    /**
     * Raises the required version as soon as this member leads, and retries once per election timeout.
     */
    public void poll() {
        pollWhen(() -> CompletableFuture.completedFuture(true));
    }

    /** Polls like {@link #poll}, but tries to raise the version only when {@code isDue} yields true. */
    public void pollWhen(Supplier<CompletableFuture<Boolean>> isDue) {
        if (replica.required().covers(version)) {
            return;
        }
        RaftNode running = node.get();
        boolean leads = running != null && node.hasReplayed() && running.view().leader() == node.id();
        if (leads) {
            var unused = isDue.get().thenAccept(due -> {
                if (due) {
                    gate.pass(
                            version,
                            timing.requestDeadlineNanos(),
                            ReplyCallbackFactory.of(none -> {}, this::explain),
                            () -> {});
                }
            });
        }
        worker.schedule(() -> pollWhen(isDue), leads ? timing.electionNanos() : timing.tickNanos());
    }

    private void explain(Failure failure) {
        if (explained.compareAndSet(false, true)) {
            LOG.info("the cluster cannot require {} yet, and will retry: {}", version, failure.text());
        }
    }
}
