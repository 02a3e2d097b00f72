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
import dev.coracle.internal.membership.MembershipProtocol;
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
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes an assembled member into its cluster: the other first members confirm its id where they have to, the node
 * runs, and the cluster adds the member if it joins.
 */
final class MemberStart {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    /** How often a node that should lead looks whether it can ask for votes, ten times a tick. */
    private static final int CAMPAIGNS = 1_000;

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

    /** Done when the applier has restored the newest snapshot, if there is one. */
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

    /** Returns when the member takes part, or when only others keep it from that. */
    void start(List<String> namedAddresses, long deadlineNanos) throws StartException, StorageException {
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
            join(namedAddresses, deadlineNanos);
        }
    }

    /** Runs a first member once a majority of the others knows nothing against it; waits for what they say at once. */
    private void runConfirmed(ClusterFile file) throws StartException, StorageException {
        IdentityCheck check = IdentityCheck.begin(caller, worker, timing.clock(), file);
        CompletableFuture<Done> running = check.confirmed().thenApply(confirmed -> {
            try {
                run();
                return confirmed;
            } catch (StorageException | StartException e) {
                throw new CompletionException(e);
            }
        });
        // With the worker's end nobody goes on with the round.
        Waits.duringStart(threads, CompletableFuture.anyOf(running, check.firstRound(), lifecycle.stopped()));
        requireRunning();
        if (check.confirmed().isDone()) {
            result(running);
            awaitRestored();
        } else {
            LOG.info("{} waits for the other first members to confirm that its id is new", Ids.nameOf(file.id()));
            var unused = running.whenComplete((done, failure) -> {
                if (failure != null) {
                    Throwable cause = failure.getCause() == null ? failure : failure.getCause();
                    lifecycle.stop(new StopReason(StopReason.Kind.FAILED, String.valueOf(cause.getMessage()), cause));
                }
            });
        }
    }

    /** Waits until the state is that of the newest snapshot: a member that cannot restore it has not started. */
    private void awaitRestored() throws StartException, StorageException {
        Waits.duringStart(threads, CompletableFuture.anyOf(restored, lifecycle.stopped()));
        requireRunning();
    }

    private void watchRestore() {
        Objects.requireNonNull(node.get()).staleRead(timing.nanoTime() + Long.MAX_VALUE / 2, new Reply<>() {
            @Override
            public void done(Long index) {
                machine.keepFirstState();
                restored.complete(Done.DONE);
            }

            @Override
            public void failed(Failure failure) {
                // Without a deadline it fails with the node alone, whose reason follows.
            }
        });
    }

    /** Throws what has stopped the node while it started, if anything has. */
    private void requireRunning() throws StartException, StorageException {
        StopReason why = lifecycle.stopReason();
        if (why == null || why.kind() == StopReason.Kind.REMOVED) {
            // That it was removed while it was down is no failure of the start, however soon the others tell it.
            return;
        }
        if (why.cause() instanceof RestoreException failure) {
            throw new StartException(StartException.Kind.CONTRADICTION, why.text(), failure.getCause());
        }
        if (why.cause() instanceof StorageException storage) {
            throw storage;
        }
        throw new StartException(
                StartException.Kind.REFUSED, "the node stopped while it started: " + why.text(), why.cause());
    }

    private void run() throws StorageException, StartException {
        ClusterFile file = directory.member();
        boolean fresh = file.state() == ClusterFile.State.NEW;
        if (!fresh && !directory.holdsLog()) {
            throw new StorageException(
                    "the log in " + directory.log() + " is missing, and with it what " + Ids.nameOf(file.id())
                            + " voted for and acknowledged. Put it back if it was moved, but no older copy, and use the kind"
                            + " of log that it had before; or remove the node from its cluster and let it join again with"
                            + " an empty directory");
        }
        runner.run();
        watchRestore();
        if (leadsFirst(file, fresh)) {
            worker.execute(() -> campaign(CAMPAIGNS));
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

    /** Does not wait for a timeout. The core refuses while it has not applied what it knows of the members. */
    private void campaign(int more) {
        RaftNode running = node.get();
        if (running == null || node.hasStopped() || more == 0) {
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
            worker.schedule(() -> campaign(more - 1), Math.max(1, tickNanos / 10));
        }
    }

    /** Has the cluster add this member, and waits until its own log says so. */
    private void join(List<String> namedAddresses, long deadlineNanos) throws StartException, StorageException {
        // Also those that this start names: all others may have moved since it began to join.
        List<String> addresses = Stream.concat(members.otherAddresses().stream(), namedAddresses.stream())
                .distinct()
                .toList();
        CompletableFuture<Done> taken = protocol.join(directory.member(), addresses, deadlineNanos);
        CompletableFuture<Done> applied = membershipApplied;
        // Its own log may say so although the answer got lost.
        var unusedMember = applied.thenAccept(taken::complete);
        var unusedStop = lifecycle
                .stopped()
                .thenAccept(why -> taken.completeExceptionally(new StartException(
                        StartException.Kind.REFUSED, "the node stopped while it joined: " + why.text(), why.cause())));
        result(taken);
        LOG.info("{} has joined", Ids.nameOf(node.id()));
        awaitUntil(applied, deadlineNanos);
        awaitUntil(protocol.promoted(), deadlineNanos);
        requireRunning();
    }

    /** Waits for a part of joining that goes on after the start if its time is over. */
    private void awaitUntil(CompletableFuture<Done> part, long deadlineNanos) throws StartException, StorageException {
        CompletableFuture<Done> over = part.copy();
        var unused = lifecycle.stopped().thenAccept(why -> over.complete(Done.DONE));
        worker.schedule(() -> over.complete(Done.DONE), Math.max(0, deadlineNanos - timing.nanoTime()));
        result(over);
    }

    private <T> T result(CompletableFuture<T> future) throws StartException, StorageException {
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
