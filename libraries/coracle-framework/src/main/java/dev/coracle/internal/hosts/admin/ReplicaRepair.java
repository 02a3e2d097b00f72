package dev.coracle.internal.hosts.admin;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.hosts.replicas.LocalReplicaRegistry;
import dev.coracle.internal.hosts.replicas.ReplicaLifecycleManager;
import dev.coracle.internal.hosts.root.GroupCatalogueUpdater;
import dev.coracle.internal.management.membership.RemoveMemberTask;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.RawNode;
import org.jspecify.annotations.Nullable;

/**
 * Replaces this host's stopped replica of a group with a fresh copy.
 *
 * <p>The group first removes the replica from its membership. The other replicas must commit that removal on their own,
 * which proves that they have every committed entry. The replica is then removed from the cluster's catalog of groups,
 * and the group gets a new replica.
 */
public final class ReplicaRepair {
    private final long host;
    private final GroupCatalogueUpdater updater;
    private final LocalReplicaRegistry replicas;

    ReplicaRepair(long host, GroupCatalogueUpdater updater, LocalReplicaRegistry replicas) {
        this.host = host;
        this.updater = updater;
        this.replicas = replicas;
    }

    /**
     * Removes this host's replica from its group. Replies once the replica has also been removed from the cluster's
     * catalog of groups.
     */
    public void repair(String group, long deadlineNanos, Reply<VoidResult> caller) {
        Reply<VoidResult> reply = updater.bounded(deadlineNanos, caller);
        long leftNanos = deadlineNanos - updater.timing().nanoTime();
        updater.catchUp(deadlineNanos - leftNanos / 2, ReplyCallbackFactory.onDone(reply, state -> {
            GroupMetadata metadata = state.group(group);
            ReplicaMetadata replica = metadata == null ? null : metadata.replicaOn(host);
            LeaderRequestRouter route = metadata == null ? null : replicas.routeTo(metadata);
            ReplicaLifecycleManager lifecycle = replicas.lifecycle(group);
            if (metadata == null || replica == null || route == null || lifecycle == null) {
                reply.failed(
                        ReplyCallbackFactory.refused(MemberIds.hostNameOf(host) + " has no replica of that group"));
                return;
            }
            String refusal = refusal(lifecycle, metadata);
            if (refusal != null) {
                reply.failed(ReplyCallbackFactory.refused(
                        "the replica of \"" + group + "\" on " + MemberIds.hostNameOf(host) + " " + refusal));
                return;
            }
            Reply<VoidResult> removal = ReplyCallbackFactory.of(
                    done -> awaitForgotten(group, replica, deadlineNanos, reply),
                    failure -> reply.failed(new Failure(
                            failure.kind(),
                            RawNode.NONE,
                            "the replica may hold the last copy of a committed entry, since the others cannot remove it: "
                                    + metadata.namingHosts(failure.text())
                                    + ". Start them, or if a majority is lost, recover the group")));
            new RetryingRequest<>(
                            route, new RemoveMemberTask(replica.memberId()), deadlineNanos - leftNanos / 4, removal)
                    .begin();
        }));
    }

    private static @Nullable String refusal(ReplicaLifecycleManager lifecycle, GroupMetadata group) {
        if (lifecycle.status().whyStopped() == null && !lifecycle.status().withholdsEffects()) {
            return "has not stopped. To replace a running replica, move it, or close it first";
        } else if (lifecycle.lacksType()) {
            return "lacks its type, which a fresh copy would lack too. Register the type";
        } else if (group.replicas().size() == 1) {
            return "is the only one. Restart it, or restore the group from a backup";
        }
        return null;
    }

    private void awaitForgotten(String group, ReplicaMetadata replica, long deadlineNanos, Reply<VoidResult> reply) {
        GroupMetadata metadata = updater.state().group(group);
        if (metadata == null || metadata.replicas().stream().noneMatch(each -> each.key() == replica.key())) {
            reply.done(VoidResult.DONE);
        } else if (deadlineNanos - updater.timing().nanoTime() > 0) {
            updater.schedule(
                    () -> awaitForgotten(group, replica, deadlineNanos, reply),
                    updater.timing().tickNanos() / 4);
        }
    }
}
