package dev.coracle.internal.assembly.member;

import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.internal.foundation.application.ResettableStateMachine;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.BlockingWaitUtils;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.state.machine.EffectStateHandler;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.internal.state.machine.SnapshotStubGuard;
import dev.coracle.node.Failure;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.RestoreException;
import dev.coracle.node.StorageException;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.RoleName;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Starts a member's Raft node, and reports whether the start has succeeded. */
public final class RaftNodeStarter {
    /**
     * How many times the cluster's designated first leader tries to start an election. The attempts are a tenth of a
     * Raft tick apart.
     */
    private static final int MAX_CAMPAIGN_ATTEMPTS = 1_000;

    private final RaftNodeRunner runner;
    private final DeferredRaftNodeReference node;
    private final ReplicatedState<?, ?> replica;
    private final ResettableStateMachine<?, ?> machine;
    /**
     * Returns true once the startup check of the state machine has finished. The check verifies that replaying the log
     * produces the same effects as were recorded earlier. The member's start is not complete until then.
     */
    private final BooleanSupplier fitsLog;

    private final MemberLifecycle lifecycle;
    private final World.Worker worker;
    private final MemberTiming timing;
    private final World.Threads threads;

    /** Completes when the applier has restored the newest snapshot, if there is one. */
    private final CompletableFuture<VoidResult> restored = new CompletableFuture<>();

    RaftNodeStarter(
            RaftNodeRunner runner,
            DeferredRaftNodeReference node,
            ReplicatedState<?, ?> replica,
            ResettableStateMachine<?, ?> machine,
            BooleanSupplier fitsLog,
            MemberLifecycle lifecycle,
            World.Worker worker,
            MemberTiming timing,
            World.Threads threads) {
        this.runner = runner;
        this.node = node;
        this.replica = replica;
        this.machine = machine;
        this.fitsLog = fitsLog;
        this.lifecycle = lifecycle;
        this.worker = worker;
        this.timing = timing;
        this.threads = threads;
    }

    /**
     * Opens the log and starts the node. Called once.
     *
     * @param leadsFirst whether to campaign without waiting for the election timeout
     */
    public void run(boolean leadsFirst) throws StorageException, StartException {
        runner.run();
        watchRestore();
        if (leadsFirst) {
            campaign();
        }
    }

    /** Makes the running node campaign without waiting for the election timeout, unless it knows a leader. */
    public void campaign() {
        worker.execute(() -> campaign(MAX_CAMPAIGN_ATTEMPTS));
    }

    private void watchRestore() {
        long deadlineNanos = timing.nanoTime() + Long.MAX_VALUE / 2;
        Objects.requireNonNull(node.get()).staleRead(deadlineNanos, new Reply<>() {
            @Override
            public void done(Long index) {
                machine.addCaller();
                if (fitsLog.getAsBoolean()) {
                    restored.complete(VoidResult.DONE);
                } else {
                    node.readAt(
                            node.recoveredCommit(),
                            deadlineNanos,
                            ReplyCallbackFactory.of(replayed -> restored.complete(VoidResult.DONE), stopped -> {}));
                }
            }

            @Override
            public void failed(Failure failure) {
                // Ignore the failure. This read has no deadline, so it fails only if the node stops, which is reported
                // separately.
            }
        });
    }

    /**
     * Starts an election without waiting for the election timeout. The attempt is repeated, because the Raft core
     * refuses to start an election until this member has applied the entries that define the membership.
     */
    private void campaign(int attemptsLeft) {
        RaftNode running = node.get();
        if (running == null || node.hasStopped() || attemptsLeft == 0) {
            return;
        }
        NodeView view = running.view();
        if (view.leader() == RawNode.NONE && view.role() == RoleName.FOLLOWER) {
            long tickNanos = timing.tickNanos();
            boolean knowsMembers =
                    view.applied() > 0 || replica.membership().table().member(node.id()) != null;
            if (knowsMembers && view.applied() >= view.commit()) {
                running.campaign(timing.nanoTime() + tickNanos, ReplyCallbackFactory.ignored());
            }
            worker.schedule(() -> campaign(attemptsLeft - 1), Math.max(1, tickNanos / 10));
        }
    }

    /**
     * Returns a future that completes when the newest snapshot has been restored. It never completes if the member
     * stops first.
     */
    public CompletableFuture<VoidResult> restored() {
        return restored;
    }

    /** Compares a joining member's schema with the leader's. A mismatch stops the member. The future never fails. */
    public CompletableFuture<VoidResult> compareSchemas(List<String> addresses) {
        return runner.schemas.beforeJoin(addresses);
    }

    /** Waits until the newest snapshot is restored, so that a failed restore fails the start. */
    public void awaitRestored() throws StartException, StorageException {
        BlockingWaitUtils.duringStart(threads, CompletableFuture.anyOf(restored, lifecycle.stopped()));
        requireRunning();
    }

    /** Throws an exception if the node has stopped during startup. The exception describes why the node stopped. */
    public void requireRunning() throws StartException, StorageException {
        requireRunning(lifecycle);
    }

    /** Throws an exception with the stop reason if a member has stopped during startup. */
    public static void requireRunning(MemberLifecycle lifecycle) throws StartException, StorageException {
        StopReason reason = lifecycle.stopReason();
        if (reason == null || reason.kind() == StopReason.Kind.REMOVED) {
            // The start has not failed: the member is either running, or has stopped because it was removed from the
            // cluster.
            return;
        }
        if (reason.cause() instanceof RestoreException failure) {
            throw new StartException(StartException.Kind.CONTRADICTION, reason.text(), failure.getCause());
        }
        if (reason.cause() instanceof EffectStateHandler.MismatchException mismatch) {
            throw new StartException(StartException.Kind.CONTRADICTION, reason.text(), mismatch);
        }
        if (reason.cause() instanceof SnapshotStubGuard.StubException stub) {
            throw new StartException(StartException.Kind.REFUSED, reason.text(), stub.getCause());
        }
        if (reason.cause() instanceof StorageException storage) {
            throw storage;
        }
        throw BlockingWaitUtils.stoppedDuringStart(reason);
    }
}
