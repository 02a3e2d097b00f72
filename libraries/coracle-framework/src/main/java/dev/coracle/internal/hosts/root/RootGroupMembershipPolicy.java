package dev.coracle.internal.hosts.root;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaAssignment;
import dev.coracle.internal.management.membership.ReservedIdMembershipPolicy;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.text.Reason;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The rules for membership changes of the root group, whose members are the hosts. A host may be removed only after
 * every other group has removed its replica from that host. Each group thereby checks that it keeps its own majority,
 * which a check of the root group's majority would not guarantee.
 */
public final class RootGroupMembershipPolicy extends ReservedIdMembershipPolicy {
    /**
     * How long before its deadline a host removal stops waiting and makes one last attempt. If that attempt fails, the
     * caller receives the reason instead of a timeout.
     */
    private static final long LAST_TRY_NANOS = TimeUnit.MILLISECONDS.toNanos(750);

    private static final int MAX_NAMED_GROUPS = 5;

    private static final int GROUPS_PER_TIMEOUT = 32;

    private final GroupCatalogue catalogue;
    private final Supplier<ReplicaPlacementCoordinator> placement;

    public RootGroupMembershipPolicy(GroupCatalogue catalogue, Supplier<ReplicaPlacementCoordinator> placement) {
        this.placement = placement;
        this.catalogue = catalogue;
    }

    /**
     * Returns the timeout for removing a host. The timeout grows with the number of groups, because each group needs
     * two membership changes and possibly a leadership transfer.
     */
    public static Duration removalTimeout(Duration requestTimeout, int groups) {
        return requestTimeout.compareTo(PendingRequestTracker.MAX_TIMEOUT) > 0
                ? requestTimeout
                : requestTimeout.multipliedBy(1 + groups / GROUPS_PER_TIMEOUT);
    }

    @Override
    public @Nullable String additionRefusal(long id, String address, Membership members) {
        int hosts = members.table().members().size();
        if (hosts >= GroupCatalogueState.MAX_HOSTS
                && !members.configuration().contains(id)
                && catalogue.state().hasAssignments()) {
            return "hosts: the cluster has " + hosts + ", and groups are placed on at most "
                    + GroupCatalogueState.MAX_HOSTS + "; remove one first";
        }
        return id == MemberIds.hostOf(id)
                ? super.additionRefusal(id, address, members)
                : "id: " + Long.toUnsignedString(id) + " must be at most " + MemberIds.MAX_HOST_ID + " for a host";
    }

    @Override
    public CompletableFuture<String> lossRefusal(long id, long deadlineNanos) {
        return placement.get().joinGuard().refusal(id, deadlineNanos);
    }

    @Override
    public boolean suspendsAutomaticRemoval() {
        return catalogue.state().paused();
    }

    @Override
    public CompletableFuture<String> automaticRemovalObstacle(List<Long> responding) {
        return placement.get().removalGuard().obstacle(responding);
    }

    @Override
    public void onReplaced(long joiner, long replaced) {
        placement.get().removeWhenReleased(joiner, replaced);
    }

    @Override
    public boolean releasesVoters() {
        return true;
    }

    @Override
    public @Nullable String releaseRefusal(List<Long> ids, List<Long> remainingVoters) {
        GroupCatalogueState state = catalogue.state();
        for (long id : ids) {
            for (GroupMetadata group : state.groupsOn(id)) {
                ReplicaAssignment assignment = group.assignment();
                if (assignment != null && assignment.replicas() > remainingVoters.size()) {
                    return "\"" + group.name() + "\" needs " + assignment.replicas() + " hosts, and without "
                            + MemberIds.hostNameOf(id) + " there would be " + remainingVoters.size()
                            + ". Add a host first, or give its type fewer replicas. If the host's files are gone, run"
                            + " `cluster remove ID --lost`";
                }
            }
        }
        return null;
    }

    @Override
    public void checkRelease(List<Long> ids, List<Long> remainingVoters, long deadlineNanos, Reply<VoidResult> reply) {
        List<Long> drained = ids.stream()
                .filter(id -> catalogue.state().groupsOn(id).stream().anyMatch(group -> group.assignment() != null))
                .toList();
        if (drained.isEmpty()) {
            reply.done(VoidResult.DONE);
        } else {
            placement.get().requests().checkDrain(drained, remainingVoters, deadlineNanos, reply);
        }
    }

    @Override
    public void awaitRelease(LeaderTaskContext local, List<Long> ids, long deadlineNanos, Reply<VoidResult> reply) {
        long leftNanos = Math.max(0, deadlineNanos - local.clock().nanoTime());
        Release release = new Release(ids, reply);
        catalogue.addListener(release);
        release.run();
        if (!release.ended.get()) {
            boolean last = leftNanos < 2 * LAST_TRY_NANOS;
            Failure.Kind kind = last ? Failure.Kind.REFUSED_TRANSFER : Failure.Kind.UNKNOWN;
            ReplicaMoveCoordinator mover = placement.get().mover();
            long taskWaits = mover.taskWaits();
            if (last) {
                // A move may have begun to wait for tasks since the last periodic poll.
                local.timer().schedule(mover::pollHosts, leftNanos * 2 / 5);
            }
            local.timer()
                    .schedule(
                            () -> release.expire(kind, mover.taskWaits() > taskWaits),
                            last ? leftNanos / 2 : leftNanos - LAST_TRY_NANOS);
        }
    }

    /** Waits until the given hosts have no replicas left. The condition is checked each time the catalogue changes. */
    private final class Release implements Runnable {
        private final List<Long> hosts;
        private final Reply<VoidResult> reply;
        private final AtomicBoolean ended = new AtomicBoolean();

        Release(List<Long> hosts, Reply<VoidResult> reply) {
            this.hosts = hosts;
            this.reply = reply;
        }

        @Override
        public void run() {
            GroupCatalogueState state = catalogue.state();
            for (long host : hosts) {
                if (state.hosts().contains(host) && maybeEnd()) {
                    reply.failed(ReplyCallbackFactory.refused(
                            "another request has promoted " + MemberIds.hostNameOf(host) + " meanwhile"));
                }
            }
            if (hosts.stream().allMatch(host -> state.groupsOn(host).isEmpty()) && maybeEnd()) {
                reply.done(VoidResult.DONE);
            }
        }

        /** Fails the request. If moves were waiting for tasks, the failure tells the sender to renew its deadline. */
        void expire(Failure.Kind kind, boolean awaitedTasks) {
            String prefix = awaitedTasks ? Reason.AWAITS_TASKS.words() + "; " : "";
            GroupCatalogueState state = catalogue.state();
            for (long host : hosts) {
                List<GroupMetadata> groups = state.groupsOn(host);
                if (!groups.isEmpty() && maybeEnd()) {
                    reply.failed(ReplyCallbackFactory.failure(
                            awaitedTasks ? Failure.Kind.UNKNOWN : kind,
                            awaitedTasks ? Reason.AWAITS_TASKS : Reason.STILL_DRAINING,
                            prefix + stillNeeded(host, groups)));
                }
            }
            run();
        }

        private boolean maybeEnd() {
            catalogue.removeListener(this);
            return ended.compareAndSet(false, true);
        }
    }

    private static String stillNeeded(long host, List<GroupMetadata> groups) {
        return notReleased(host, groups)
                + ". Keep it running, and retry the request; `cluster placement` shows the moves. If a group"
                + " cannot do without that replica, repair its other replicas or add a host; or promote "
                + MemberIds.hostNameOf(host) + " to keep it. If its files are gone, run `cluster remove ID --lost`";
    }

    static String notReleased(long host, List<GroupMetadata> groups) {
        String names =
                groups.stream().limit(MAX_NAMED_GROUPS).map(GroupMetadata::name).collect(Collectors.joining(", "));
        String more = groups.size() > MAX_NAMED_GROUPS ? " and " + (groups.size() - MAX_NAMED_GROUPS) + " more" : "";
        return MemberIds.hostNameOf(host) + " is a learner now, but these groups " + Reason.STILL_DRAINING.words()
                + " their replicas there yet: " + names + more;
    }
}
