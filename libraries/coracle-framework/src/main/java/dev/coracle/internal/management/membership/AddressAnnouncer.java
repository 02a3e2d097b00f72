package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MembershipAndLeaderTracker;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.RelayedRequest;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.Reply;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the leader to record this member's current address and data directory ID in the Raft log, if the log has
 * different values.
 */
public final class AddressAnnouncer {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final DeferredRaftNodeReference node;
    private final ReplicatedState<?, ?> replica;
    private final DataDirectory directory;
    private final MembershipAndLeaderTracker view;
    private final LeaderRequestRouter route;
    private final Caller caller;
    private final World.Worker worker;
    private final MemberTiming timing;

    private final AtomicBoolean announcing = new AtomicBoolean();

    public AddressAnnouncer(
            DeferredRaftNodeReference node,
            ReplicatedState<?, ?> replica,
            DataDirectory directory,
            MembershipAndLeaderTracker view,
            LeaderRequestRouter route,
            Caller caller,
            World.Worker worker,
            MemberTiming timing) {
        this.node = node;
        this.replica = replica;
        this.directory = directory;
        this.view = view;
        this.route = route;
        this.caller = caller;
        this.worker = worker;
        this.timing = timing;
    }

    void announce() {
        ClusterIdentityFile file = directory.member();
        MemberTable.Details known = replica.membership().table().member(node.id());
        if (known == null || node.get() == null || node.hasStopped()) {
            return;
        }
        MemberTable.Details own = new MemberTable.Details(file.address(), file.incarnation());
        if (own.equals(known) || !announcing.compareAndSet(false, true)) {
            return;
        }
        long deadlineNanos = timing.requestDeadlineNanos();
        LeaderTask<VoidResult> task = new AnnounceAddressTask(node.id(), own.address(), own.incarnation());
        List<String> others = view.otherAddresses();
        if (node.leader() == node.id() || others.isEmpty()) {
            Reply<VoidResult> reply = ReplyCallbackFactory.of(
                    done -> onCompleted(own, null), failure -> onCompleted(own, failure.text()));
            new RetryingRequest<>(route, task, deadlineNanos, reply).begin();
        } else {
            // Send the request through other members. If the leader still uses this member's old address, this member
            // receives no heartbeats and does not know the leader.
            var unused = relay(task, others, deadlineNanos)
                    .whenComplete(
                            (nothing, failure) -> onCompleted(own, failure == null ? null : failure.getMessage()));
        }
    }

    private void onCompleted(MemberTable.Details own, @Nullable String failure) {
        announcing.set(false);
        if (failure != null && !node.hasStopped()) {
            LOG.info(
                    "{} could not notify the leader that it listens at {}: {}",
                    MemberIds.nameOf(node.id()),
                    own.address(),
                    failure);
            // Retry after a second. By then, the log may already have the address, or a new leader may accept the
            // request.
            worker.schedule(this::announce, TimeUnit.SECONDS.toNanos(1));
        }
    }

    /** Sends a task to the leader through other members. */
    CompletableFuture<VoidResult> relay(LeaderTask<VoidResult> task, List<String> addresses, long deadlineNanos) {
        return new RelayedRequest<>(caller, worker, timing.clock(), addresses, task, deadlineNanos).begin();
    }
}
