package dev.coracle.internal.member;

import dev.coracle.Caller;
import dev.coracle.Member;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.World;
import dev.coracle.internal.application.MachineUse;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.identity.IdentityCheck;
import dev.coracle.internal.local.Lifecycle;
import dev.coracle.internal.local.MemberView;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.membership.JoinTask;
import dev.coracle.internal.membership.MembershipProtocol;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.Replica;
import dev.coracle.internal.world.Waits;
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
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings an assembled member into its cluster: has the other initial members confirm its id if necessary, starts the
 * node, and joins if the member is new.
 */
final class MemberStart {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    /** How many times the intended first leader tries to campaign, at ten attempts per tick. */
    private static final int MAX_CAMPAIGN_ATTEMPTS = 1_000;

    private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final NodeRunner runner;
    private final NodeSlot node;
    private final Replica<?, ?> replica;
    private final MachineUse<?, ?> machine;
    private final MemberView members;
    private final MembershipProtocol protocol;
    private final CompletableFuture<Done> membershipApplied;
    private final Lifecycle lifecycle;
    private final Caller caller;
    private final World.Worker worker;
    private final Timing timing;
    private final World.Threads threads;
    private final DataDirectory directory;

    /** Completes when the applier has restored the newest snapshot, if there is one. */
    private final CompletableFuture<Done> restored = new CompletableFuture<>();

    MemberStart(
            NodeRunner runner,
            NodeSlot node,
            Replica<?, ?> replica,
            MachineUse<?, ?> machine,
            MemberView members,
            MembershipProtocol protocol,
            CompletableFuture<Done> membershipApplied,
            Lifecycle lifecycle,
            Caller caller,
            World.Worker worker,
            Timing timing,
            World.Threads threads,
            DataDirectory directory) {
        this.runner = runner;
        this.node = node;
        this.replica = replica;
        this.machine = machine;
        this.members = members;
        this.protocol = protocol;
        this.membershipApplied = membershipApplied;
        this.lifecycle = lifecycle;
        this.caller = caller;
        this.worker = worker;
        this.timing = timing;
        this.threads = threads;
        this.directory = directory;
    }

    /** Returns when the member participates, or is only waiting for other members. */
    void start(Settings<?, ?, ?> settings, long deadlineNanos) throws StartException, StorageException {
        ClusterFile file = directory.member();
        LOG.info(
                "{} of cluster \"{}\" starts at {} in {}",
                Ids.nameOf(file.id()),
                file.clusterName(),
                file.address(),
                directory.path());
        if (protocol.needsConfirmation(file)) {
            runConfirmed(file);
        } else {
            run();
            awaitRestored();
        }
        if (directory.member().state() == ClusterFile.State.JOINING) {
            join(settings, deadlineNanos);
        }
    }

    /** Starts an initial member once a majority of the others confirm its id. Waits for the first round only. */
    private void runConfirmed(ClusterFile file) throws StartException, StorageException {
        IdentityCheck check = IdentityCheck.begin(caller, worker, timing.clock(), file);
        node.delayedBy(check::progress);
        CompletableFuture<Done> running = check.confirmed().thenApply(confirmed -> {
            try {
                run();
                return confirmed;
            } catch (StorageException | StartException e) {
                throw new CompletionException(e);
            }
        });
        // A stop closes the worker, after which the round would never finish.
        Waits.duringStart(threads, CompletableFuture.anyOf(running, check.firstRound(), lifecycle.stopped()));
        requireRunning();
        if (check.confirmed().isDone()) {
            await(running);
            awaitRestored();
        } else {
            LOG.info("{}: {}", Ids.nameOf(file.id()), check.progress());
            var unused = running.whenComplete((done, failure) -> {
                if (failure != null) {
                    Throwable cause = failure.getCause() == null ? failure : failure.getCause();
                    lifecycle.stop(new StopReason(StopReason.Kind.FAILED, String.valueOf(cause.getMessage()), cause));
                }
            });
        }
    }

    /** Waits until the newest snapshot is restored, so that a failed restore fails the start. */
    private void awaitRestored() throws StartException, StorageException {
        Waits.duringStart(threads, CompletableFuture.anyOf(restored, lifecycle.stopped()));
        requireRunning();
    }

    private void watchRestore() {
        Objects.requireNonNull(node.get()).staleRead(timing.nanoTime() + Long.MAX_VALUE / 2, new Reply<>() {
            @Override
            public void done(Long index) {
                machine.saveInitialState();
                restored.complete(Done.DONE);
            }

            @Override
            public void failed(Failure failure) {
                // Without a deadline, the read fails only if the node stops, which is reported separately.
            }
        });
    }

    /** Throws the reason if the node stopped during the start. */
    private void requireRunning() throws StartException, StorageException {
        StopReason reason = lifecycle.stopReason();
        if (reason == null || reason.kind() == StopReason.Kind.REMOVED) {
            // Removal while the member was down does not fail the start, however early it is reported.
            return;
        }
        if (reason.cause() instanceof RestoreException failure) {
            throw new StartException(StartException.Kind.CONTRADICTION, reason.text(), failure.getCause());
        }
        if (reason.cause() instanceof StorageException storage) {
            throw storage;
        }
        throw Waits.stoppedDuringStart(reason);
    }

    private void run() throws StorageException, StartException {
        ClusterFile file = directory.member();
        boolean fresh = file.state() == ClusterFile.State.NEW;
        if (!fresh && !directory.holdsLog()) {
            throw new StorageException(
                    "the log in " + directory.log() + " is missing, and with it what " + Ids.nameOf(file.id())
                            + " voted for and acknowledged. Mount its volume, if it has one. Put it back if it was moved, but no older copy, and use"
                            + " the kind of log that it had before; or remove the node from its cluster and let it"
                            + " join again with an empty directory");
        }
        runner.run();
        watchRestore();
        if (leadsFirst(file, fresh)) {
            worker.execute(() -> campaign(MAX_CAMPAIGN_ATTEMPTS));
        }
        protocol.start();
    }

    private static boolean leadsFirst(ClusterFile file, boolean fresh) {
        boolean alone = file.state() != ClusterFile.State.JOINING
                && file.peers().size() == 1
                && file.peers().containsKey(file.id());
        boolean chosen = file.firstMembers().stream()
                .anyMatch(first -> first.id() == file.id() && first.role() == Member.Role.LEADER);
        return alone || (fresh && chosen);
    }

    /** Campaigns before the election timeout. Retries, since the core refuses until the membership is applied. */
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
                running.campaign(timing.nanoTime() + tickNanos, Replies.ignored());
            }
            worker.schedule(() -> campaign(attemptsLeft - 1), Math.max(1, tickNanos / 10));
        }
    }

    /**
     * Asks the cluster to add this member, and waits until the change is applied locally. With founders there is no limit on
     * the attempts, so each waits through {@code anyOf}, which takes its callbacks off the futures that outlive it.
     */
    private void join(Settings<?, ?, ?> settings, long firstDeadlineNanos) throws StartException, StorageException {
        long deadlineNanos = firstDeadlineNanos;
        long loggedNanos = timing.nanoTime() - LOG_INTERVAL_NANOS;
        do {
            try {
                requestAdmission(settings.seedAddresses(), deadlineNanos);
                break;
            } catch (StartException e) {
                if (!(settings.mode instanceof Settings.Mode.Founders) || lifecycle.hasStopped() || !isTemporary(e)) {
                    throw e;
                }
                if (timing.nanoTime() - loggedNanos >= LOG_INTERVAL_NANOS) {
                    loggedNanos = timing.nanoTime();
                    LOG.info("{} waits to be added to its cluster: {}", Ids.nameOf(node.id()), e.getMessage());
                }
                awaitUntil(membershipApplied, timing.nanoTime() + timing.electionNanos());
                deadlineNanos = timing.nanoTime() + settings.startTimeoutNanos();
            }
        } while (!membershipApplied.isDone());
        LOG.info("{} has joined", Ids.nameOf(node.id()));
        awaitUntil(membershipApplied, deadlineNanos);
        awaitUntil(protocol.promoted(), deadlineNanos);
        requireRunning();
    }

    /** Whether the cluster has no leader, or its leader does not reach this member, whose name may not resolve yet. */
    private boolean isTemporary(StartException failure) {
        return !(failure.getCause() instanceof InterruptedException)
                && (failure.kind() == StartException.Kind.UNREACHABLE
                        || String.valueOf(failure.getMessage())
                                .contains(
                                        JoinTask.aboutAddress(directory.member().address())));
    }

    private void requestAdmission(List<String> seedAddresses, long deadlineNanos)
            throws StartException, StorageException {
        // Include the configured addresses: all known members may have moved since the join began.
        List<String> addresses = Stream.concat(members.otherAddresses().stream(), seedAddresses.stream())
                .distinct()
                .toList();
        CompletableFuture<Done> accepted = protocol.join(directory.member(), addresses, deadlineNanos);
        // The local log may show the change even if the reply was lost.
        CompletableFuture<Object> first = CompletableFuture.anyOf(accepted, membershipApplied, lifecycle.stopped());
        var unused = first.thenAccept(outcome -> {
            if (outcome instanceof StopReason reason) {
                accepted.completeExceptionally(new StartException(
                        StartException.Kind.REFUSED,
                        "the node stopped while it joined: " + reason.text(),
                        reason.cause()));
            } else {
                accepted.complete(Done.DONE);
            }
        });
        await(accepted);
    }

    /** Waits for a step of the join until the deadline. After that, the step continues in the background. */
    private void awaitUntil(CompletableFuture<Done> step, long deadlineNanos) throws StartException, StorageException {
        CompletableFuture<Done> timeout = new CompletableFuture<>();
        worker.schedule(() -> timeout.complete(Done.DONE), Math.max(0, deadlineNanos - timing.nanoTime()));
        await(CompletableFuture.anyOf(step, lifecycle.stopped(), timeout));
    }

    private <T> T await(CompletableFuture<T> future) throws StartException, StorageException {
        Waits.duringStart(threads, future);
        try {
            return future.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof StartException start) {
                throw start;
            }
            if (e.getCause() instanceof StorageException storage) {
                throw storage;
            }
            throw new IllegalStateException("the start failed", e.getCause());
        }
    }
}
