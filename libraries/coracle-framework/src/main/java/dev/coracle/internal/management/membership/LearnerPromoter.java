package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.local.GroupStorage;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.StorageException;
import dev.coracle.node.text.Reason;
import dev.coracle.node.text.Warnings;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfState;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Promotes a joining member to voter. The member joins as a learner, which does not affect the quorum, and requests
 * promotion once it has caught up. It retries until its own log shows it as a voter. The pending promotion is stored on
 * disk, so it survives restarts as well as leader changes.
 */
public final class LearnerPromoter {
    private static final int ORDINARY_FAILURES = 3;

    private final DeferredRaftNodeReference node;
    private final ReplicatedState<?, ?> replica;
    private final LeaderRequestRouter route;
    private final MemberLifecycle lifecycle;
    private final World.Worker worker;
    private final MemberTiming timing;
    private final GroupStorage storage;
    private final GroupAddressBook contacts;
    private final MemberLogger log;
    private final AtomicBoolean requestPending = new AtomicBoolean();
    private final CompletableFuture<VoidResult> promoted = new CompletableFuture<>();

    /** The delay between becoming a learner and first requesting promotion. */
    private final long delayNanos;

    /** The reason why the last promotion request failed. Written by the worker thread. */
    private volatile String reason = "it is catching up with the leader";

    /** The number of promotion attempts that have failed. */
    private final AtomicInteger failures = new AtomicInteger();

    public LearnerPromoter(
            DeferredRaftNodeReference node,
            ReplicatedState<?, ?> replica,
            LeaderRequestRouter route,
            MemberLifecycle lifecycle,
            World.Worker worker,
            MemberTiming timing,
            GroupStorage storage,
            GroupAddressBook contacts,
            MemberLogger log,
            long delayNanos) {
        this.node = node;
        this.replica = replica;
        this.route = route;
        this.lifecycle = lifecycle;
        this.worker = worker;
        this.timing = timing;
        this.storage = storage;
        this.contacts = contacts;
        this.log = log;
        this.delayNanos = delayNanos;
    }

    /**
     * Returns a future that completes when this member has applied its promotion to voter. The future also completes if
     * this member has caught up, but the leader postpones the promotion because other members are lagging.
     */
    public CompletableFuture<VoidResult> promoted() {
        return promoted;
    }

    /** Returns a warning that explains why the promotion is pending, or an empty list if none is pending. */
    public List<String> warnings() {
        return isWaiting() ? Warnings.of(Reason.AWAITS_VOTE, List.of(warning())) : List.of();
    }

    /**
     * Returns whether promotion has failed too often to be explained by a leader change or a concurrent membership
     * change.
     */
    public boolean isOverdue() {
        return failures.get() > ORDINARY_FAILURES;
    }

    private String warning() {
        return MemberIds.nameOf(node.id()) + Reason.AWAITS_VOTE.words() + reason;
    }

    private boolean isWaiting() {
        return replica.membership().configuration().learners().contains(node.id()) && storage.awaitsVote();
    }

    /** Called on the state machine's thread after a membership change. */
    public void membershipChanged(ConfState configuration) {
        if (!storage.awaitsVote()) {
            return;
        }
        if (configuration.voters().contains(node.id())) {
            worker.execute(this::finish);
        } else {
            worker.schedule(this::catchUp, delayNanos);
        }
    }

    private void finish() {
        try {
            storage.markPromoted();
            promoted.complete(VoidResult.DONE);
        } catch (StorageException e) {
            lifecycle.fail(e);
        }
    }

    private void catchUp() {
        RaftNode running = node.get();
        if (running == null || node.hasStopped() || !isWaiting()) {
            return;
        }
        if (requestPending.compareAndSet(false, true)) {
            // Use a linearizable read to wait until this member has caught up. The read completes once this member has
            // applied everything that the leader had committed.
            running.read(timing.requestDeadlineNanos(), ReplyCallbackFactory.of(index -> request(), this::retryLater));
        }
    }

    private void request() {
        LeaderTask<List<Long>> task = new ChangeMembersTask(
                List.of(contacts.ownAddress()), List.of(new ConfChangeSingle(ConfChangeType.ADD_NODE, node.id())));
        Reply<List<Long>> reply = ReplyCallbackFactory.of(ids -> requestPending.set(false), this::retryLater);
        new RetryingRequest<>(route, task, timing.requestDeadlineNanos(), reply).begin();
    }

    private void retryLater(Failure failure) {
        worker.execute(() -> {
            requestPending.set(false);
            boolean changed =
                    !GroupAddressBook.withoutSilence(failure.text()).equals(GroupAddressBook.withoutSilence(reason));
            reason = failure.text();
            failures.incrementAndGet();
            if (changed && isWaiting() && !node.hasStopped()) {
                log.delay(warning());
            }
            if (failure.reason() == Reason.WAITS_FOR_OTHERS) {
                promoted.complete(VoidResult.DONE);
            }
            worker.schedule(this::catchUp, timing.electionNanos());
        });
    }
}
