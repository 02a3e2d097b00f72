package dev.coracle.internal.assembly.process;

import dev.coracle.Member;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.assembly.member.RaftNodeStarter;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.BlockingWaitUtils;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.identity.DuplicateClusterDetector;
import dev.coracle.internal.management.identity.InitialMemberIdCheck;
import dev.coracle.internal.management.membership.RootGroupMembershipProtocol;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.requests.local.MembershipAndLeaderTracker;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.node.StorageException;
import dev.coracle.node.text.Reason;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings an assembled member into its cluster. If necessary, the other initial members first confirm the member's ID.
 * Then the Raft node starts, and a new member joins the cluster.
 */
final class MemberStarter {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final RaftNodeStarter nodeStart;
    private final DeferredRaftNodeReference node;
    private final MembershipAndLeaderTracker members;
    private final RootGroupMembershipProtocol protocol;
    private final CompletableFuture<VoidResult> membershipApplied;
    private final MemberLifecycle lifecycle;
    private final Caller caller;
    private final World.Worker worker;
    private final MemberTiming timing;
    private final World.Threads threads;
    private final DataDirectory directory;
    private final DuplicateClusterDetector duplicates;
    private final Runnable onNodeStarted;

    MemberStarter(
            RaftNodeStarter nodeStart,
            DeferredRaftNodeReference node,
            MembershipAndLeaderTracker members,
            RootGroupMembershipProtocol protocol,
            CompletableFuture<VoidResult> membershipApplied,
            MemberLifecycle lifecycle,
            Caller caller,
            World.Worker worker,
            MemberTiming timing,
            World.Threads threads,
            DataDirectory directory,
            DuplicateClusterDetector duplicates,
            Runnable onNodeStarted) {
        this.nodeStart = nodeStart;
        this.node = node;
        this.members = members;
        this.protocol = protocol;
        this.membershipApplied = membershipApplied;
        this.lifecycle = lifecycle;
        this.caller = caller;
        this.worker = worker;
        this.timing = timing;
        this.threads = threads;
        this.directory = directory;
        this.duplicates = duplicates;
        this.onNodeStarted = onNodeStarted;
    }

    /**
     * Starts the member. Returns once the member participates in the cluster, or once its start depends only on other
     * members.
     *
     * @param firstStartWait see {@link StartModeGuard#firstStartWait}
     */
    void start(MemberConfiguration<?, ?, ?> settings, Duration firstStartWait, long deadlineNanos)
            throws StartException, StorageException {
        ClusterIdentityFile file = directory.member();
        boolean isAlone = file.isFirstMember() && file.firstMembers().size() == 1;
        if (file.state() == ClusterIdentityFile.State.NEW && isAlone && !firstStartWait.isZero()) {
            runAfter(firstStartWait, file.dialect());
            nodeStart.awaitRestored();
        } else if (protocol.needsConfirmation(file)) {
            runConfirmed(file, settings.level);
        } else {
            run(true);
            nodeStart.awaitRestored();
        }
        if (directory.member().state() == ClusterIdentityFile.State.JOINING) {
            join(settings, deadlineNanos);
        }
    }

    /**
     * Starts the Raft node of one of the cluster's initial members. A majority of the other initial members must first
     * confirm this member's ID. This method blocks until each of them has been asked once. If that does not yield a
     * majority, the start continues in the background.
     */
    private void runConfirmed(ClusterIdentityFile file, int level) throws StartException, StorageException {
        InitialMemberIdCheck check = InitialMemberIdCheck.begin(caller, worker, timing.clock(), file, level);
        node.delayedBy(check::progress);
        CompletableFuture<VoidResult> running = check.confirmed().thenApply(confirmed -> {
            try {
                directory.change(known -> known.withFoundersOf(check.lowestLevel()));
                run(true);
                return confirmed;
            } catch (StorageException | StartException e) {
                throw new CompletionException(e);
            }
        });
        // Also stop waiting if this member stops. Stopping closes the worker thread, so the pending calls to the other
        // members would never finish.
        BlockingWaitUtils.duringStart(
                threads, CompletableFuture.anyOf(running, check.firstRound(), lifecycle.stopped()));
        nodeStart.requireRunning();
        if (check.confirmed().isDone()) {
            await(running);
            nodeStart.awaitRestored();
        } else {
            LOG.info("{}: {}", MemberIds.nameOf(file.id()), check.progress());
            var unused = running.whenComplete((done, failure) -> {
                if (failure != null) {
                    Throwable cause = failure.getCause() == null ? failure : failure.getCause();
                    lifecycle.stop(new StopReason(StopReason.Kind.FAILED, String.valueOf(cause.getMessage()), cause));
                }
            });
        }
    }

    /** Starts a lone initial member, which must not lead before members of an earlier cluster could have reached it. */
    private void runAfter(Duration wait, Dialect dialect) throws StorageException, StartException {
        if (dialect == Dialect.NATIVE) {
            duplicates.setWaiting(true);
            pause(wait);
            duplicates.setWaiting(false);
            run(true);
        } else {
            // raftify has no handshake, so the node itself must hear from the earlier cluster's leader.
            run(false);
            pause(wait);
            nodeStart.campaign();
        }
    }

    private void pause(Duration wait) throws StorageException, StartException {
        awaitUntil(new CompletableFuture<>(), timing.nanoTime() + wait.toNanos());
        nodeStart.requireRunning();
    }

    private void run(boolean mayCampaign) throws StorageException, StartException {
        ClusterIdentityFile file = directory.member();
        boolean fresh = file.state() == ClusterIdentityFile.State.NEW;
        if (!fresh && !directory.holdsLog()) {
            throw new StorageException("the log in " + directory.log()
                    + " is missing, and with it the votes and acknowledged entries of " + MemberIds.nameOf(file.id())
                    + ". Mount its volume, if it has one. Put it back if it was moved, but never an older copy,"
                    + " and use the kind of log that it had before; or remove the member from its cluster and let it"
                    + " join again with an empty directory");
        }
        nodeStart.run(mayCampaign && leadsFirst(file, fresh));
        protocol.start();
        onNodeStarted.run();
    }

    private static boolean leadsFirst(ClusterIdentityFile file, boolean fresh) {
        boolean alone = file.state() != ClusterIdentityFile.State.JOINING
                && file.peers().size() == 1
                && file.peers().containsKey(file.id());
        boolean chosen = file.firstMembers().stream()
                .anyMatch(first -> first.id() == file.id() && first.role() == Member.Role.LEADER);
        return alone || (fresh && chosen);
    }

    /**
     * Asks the cluster to add this member, and waits until this member has applied that membership change. If the
     * {@code founders} setting (the list of initial members) is used, the request is retried indefinitely.
     *
     * <p>Each attempt waits on long-lived futures. It uses {@code CompletableFuture.anyOf}, which removes its callbacks
     * from those futures afterward, so that retries do not leak callbacks.
     */
    private void join(MemberConfiguration<?, ?, ?> settings, long firstDeadlineNanos)
            throws StartException, StorageException {
        long deadlineNanos = firstDeadlineNanos;
        long loggedNanos = timing.nanoTime() - LOG_INTERVAL_NANOS;
        do {
            try {
                requestAdmission(settings.seedAddresses(), deadlineNanos);
                break;
            } catch (StartException e) {
                boolean needsOperator = e.reason() == Reason.FORMER_HOST_NEEDED;
                boolean mayWait = settings.mode instanceof MemberConfiguration.Mode.Founders
                        || (needsOperator && firstDeadlineNanos - timing.nanoTime() > 0);
                if (!mayWait || lifecycle.hasStopped() || !isTemporary(e)) {
                    throw e;
                }
                if (timing.nanoTime() - loggedNanos >= LOG_INTERVAL_NANOS) {
                    loggedNanos = timing.nanoTime();
                    String text =
                            MemberIds.nameOf(node.id()) + " is waiting to be added to its cluster: " + e.getMessage();
                    if (needsOperator) {
                        LOG.warn("{}", text);
                    } else {
                        LOG.info("{}", text);
                    }
                }
                awaitUntil(membershipApplied, timing.nanoTime() + timing.electionNanos());
                deadlineNanos = timing.nanoTime() + settings.startTimeoutNanos();
            }
        } while (!membershipApplied.isDone());
        LOG.info("{} has joined", MemberIds.nameOf(node.id()));
        awaitUntil(membershipApplied, deadlineNanos);
        awaitUntil(protocol.promoted(), deadlineNanos);
        nodeStart.requireRunning();
    }

    /**
     * Returns whether a failed join is worth retrying. This is true if the cluster has no leader. It is also true if
     * the leader cannot reach this member, whose host name may not be in DNS yet.
     */
    private static boolean isTemporary(StartException failure) {
        return !(failure.getCause() instanceof InterruptedException)
                && (failure.kind() == StartException.Kind.UNREACHABLE
                        || failure.reason() == Reason.JOINER_ADDRESS
                        || failure.reason() == Reason.FORMER_HOST_NEEDED);
    }

    private void requestAdmission(List<String> seedAddresses, long deadlineNanos)
            throws StartException, StorageException {
        // Also try the configured seed addresses, because all known members may have changed their addresses since the
        // join began.
        List<String> addresses = Stream.concat(members.otherAddresses().stream(), seedAddresses.stream())
                .distinct()
                .toList();
        awaitUntil(nodeStart.compareSchemas(addresses), deadlineNanos);
        nodeStart.requireRunning();
        CompletableFuture<VoidResult> accepted = protocol.join(directory.member(), addresses, deadlineNanos);
        // Also stop waiting if this member applies its own addition from the log, because the response to the join
        // request may be lost.
        CompletableFuture<Object> first = CompletableFuture.anyOf(accepted, membershipApplied, lifecycle.stopped());
        var unused = first.thenAccept(outcome -> {
            if (outcome instanceof StopReason reason) {
                accepted.completeExceptionally(new StartException(
                        StartException.Kind.REFUSED,
                        "the member stopped while joining: " + reason.text(),
                        reason.cause()));
            } else {
                accepted.complete(VoidResult.DONE);
            }
        });
        await(accepted);
    }

    /**
     * Waits until a step of joining the cluster completes, the member stops, or the deadline passes. A step that is
     * unfinished at the deadline continues in the background.
     */
    private void awaitUntil(CompletableFuture<VoidResult> step, long deadlineNanos)
            throws StartException, StorageException {
        CompletableFuture<VoidResult> timeout = new CompletableFuture<>();
        worker.schedule(() -> timeout.complete(VoidResult.DONE), Math.max(0, deadlineNanos - timing.nanoTime()));
        await(CompletableFuture.anyOf(step, lifecycle.stopped(), timeout));
    }

    private <T> T await(CompletableFuture<T> future) throws StartException, StorageException {
        BlockingWaitUtils.duringStart(threads, future);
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
