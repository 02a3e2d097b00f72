package dev.coracle.internal.hosts.admin;

import dev.coracle.internal.base.MemberIds;
import dev.coracle.internal.base.ReplyCallbackFactory;
import dev.coracle.internal.base.VoidResult;
import dev.coracle.internal.catalogue.GroupMetadata;
import dev.coracle.internal.catalogue.ReplicaMetadata;
import dev.coracle.internal.hosts.replicas.LocalReplicaRegistry;
import dev.coracle.internal.hosts.replicas.ReplicaLifecycleManager;
import dev.coracle.internal.hosts.root.GroupCatalogueUpdater;
import dev.coracle.internal.membership.RemoveMemberTask;
import dev.coracle.internal.request.LeaderRequestRouter;
import dev.coracle.internal.request.RetryingRequest;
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
    private final GroupCatalogueUpdater editor;
    private final LocalReplicaRegistry replicas;

    ReplicaRepair(long host, GroupCatalogueUpdater editor, LocalReplicaRegistry replicas) {
        this.host = host;
        this.editor = editor;
        this.replicas = replicas;
    }

    /**
     * Removes this host's replica from its group. Replies once the replica has also been removed from the cluster's
     * catalog of groups.
     */
    public void repair(String group, long deadlineNanos, Reply<VoidResult> caller) {
        Reply<VoidResult> reply = editor.bounded(deadlineNanos, caller);
        long leftNanos = deadlineNanos - editor.timing().nanoTime();
        editor.catchUp(deadlineNanos - leftNanos / 2, ReplyCallbackFactory.onDone(reply, state -> {
            GroupMetadata row = state.group(group);
            ReplicaMetadata replica = row == null ? null : row.replicaOn(host);
            LeaderRequestRouter route = row == null ? null : replicas.routeTo(row);
            ReplicaLifecycleManager slot = replicas.slot(group);
            if (row == null || replica == null || route == null || slot == null) {
                reply.failed(ReplyCallbackFactory.refused(MemberIds.nameOf(host) + " has no replica of that group"));
                return;
            }
            String refusal = refusal(slot, row);
            if (refusal != null) {
                reply.failed(ReplyCallbackFactory.refused(
                        "the replica of \"" + group + "\" on " + MemberIds.nameOf(host) + " " + refusal));
                return;
            }
            Reply<VoidResult> removal = ReplyCallbackFactory.of(
                    done -> awaitForgotten(group, replica, deadlineNanos, reply),
                    failure -> reply.failed(new Failure(
                            failure.kind(),
                            RawNode.NONE,
                            "the replica may hold the last copy of a committed entry, since the others cannot remove it: "
                                    + row.namingHosts(failure.text())
                                    + ". Start them, or if a majority is lost, recover the group")));
            new RetryingRequest<>(
                            route, new RemoveMemberTask(replica.memberId()), deadlineNanos - leftNanos / 4, removal)
                    .begin();
        }));
    }

    private static @Nullable String refusal(ReplicaLifecycleManager slot, GroupMetadata row) {
        if (slot.status().whyStopped() == null && !slot.status().withholdsEffects()) {
            return "has not stopped. To replace one that runs, move it, or close it first";
        } else if (slot.lacksType()) {
            return "lacks its type, which a fresh copy would lack too. Register the type";
        } else if (row.replicas().size() == 1) {
            return "is the only one. Restart it, or restore the group from a backup";
        }
        return null;
    }

    private void awaitForgotten(String group, ReplicaMetadata replica, long deadlineNanos, Reply<VoidResult> reply) {
        GroupMetadata row = editor.state().group(group);
        if (row == null || row.replicas().stream().noneMatch(each -> each.key() == replica.key())) {
            reply.done(VoidResult.DONE);
        } else if (deadlineNanos - editor.timing().nanoTime() > 0) {
            editor.schedule(
                    () -> awaitForgotten(group, replica, deadlineNanos, reply),
                    editor.timing().tickNanos() / 4);
        }
    }
}
