package dev.coracle.internal.hosts.replicas;

import dev.coracle.Caller;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.command.CallTask;
import dev.coracle.internal.command.QueryTask;
import dev.coracle.internal.effects.leader.ControlTask;
import dev.coracle.internal.effects.leader.DeliverTask;
import dev.coracle.internal.effects.leader.InquiryTask;
import dev.coracle.internal.local.GroupContacts;
import dev.coracle.internal.member.GroupEngine;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.LeaderTask;
import dev.coracle.internal.request.ParkedAttempts;
import dev.coracle.internal.route.Destination;
import dev.coracle.internal.route.HostLocator;
import dev.coracle.internal.route.LocalCaller;
import dev.coracle.internal.route.Peer;
import dev.coracle.internal.route.Peers;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.grpc.CallHandler;
import org.jspecify.annotations.Nullable;

/**
 * Routes the requests of a host's own client through the local replica while that is running, and otherwise through
 * other hosts.
 */
final class OwnLocator extends HostLocator {
    private final ReplicaSlot slot;
    private final long ownHost;
    private final GroupContacts contacts;
    private final Peers peers;

    OwnLocator(ReplicaSlot slot, long ownHost, GroupContacts contacts, Peers peers, ParkedAttempts parked) {
        super(slot.name(), peers.sender, parked);
        this.slot = slot;
        this.ownHost = ownHost;
        this.contacts = contacts;
        this.peers = peers;
    }

    @Override
    public @Nullable Destination locate(Attempt<?> attempt, long nowNanos) {
        GroupEngine<?, ?, ?> local = slot.serving();
        GroupRow row = slot.row();
        LeaderTask<?> task = attempt.task();
        if (slot.isDeleted()) {
            attempt.giveUp(Replies.refused(slot.status().whyNotRunning()));
            return null;
        } else if (row == null || (local == null && row.replicas().size() == 1 && row.replicaOn(ownHost) != null)) {
            attempt.failed(Replies.failure(Failure.Kind.NO_LEADER, slot.status().whyNotRunning()));
            return null;
        } else if (task instanceof DeliverTask deliver && deliver.delivery().recipientCluster() != row.clusterId()) {
            // Refuse here, because a recipient's host at format level 7 would accept the messages.
            attempt.giveUp(Replies.refused("the recipient has been replaced"));
            return null;
        } else if (local == null || isAlwaysEncoded(task)) {
            return choose(attempt, nowNanos, row);
        } else if (task.kind() == CallKind.REQUIRE_VERSION || local.settings().service != null) {
            // Use an encoded local call: a client's version task cannot run directly, and a service must check each
            // command.
            return toHost(ownHost, peers.local(), row, true);
        }
        local.route().send(attempt, attempt.tryDeadlineNanos() - nowNanos);
        return null;
    }

    /**
     * Returns whether a task must always be sent encoded, because it gets its leader-side dependencies only when it is
     * decoded.
     */
    private static boolean isAlwaysEncoded(LeaderTask<?> task) {
        return task instanceof QueryTask<?>
                || task instanceof CallTask<?>
                || task instanceof DeliverTask
                || task instanceof ControlTask
                || task instanceof InquiryTask<?>;
    }

    @Override
    public long leader() {
        GroupEngine<?, ?, ?> local = slot.serving();
        long leader = local == null ? RawNode.NONE : local.node().leader();
        return leader == RawNode.NONE ? super.leader() : ReplicaRow.hostOf(leader);
    }

    @Override
    protected @Nullable Peer peer(long host) {
        if (host == ownHost) {
            return slot.serving() == null ? null : peers.local();
        }
        String address = host == 0 ? null : contacts.addressOf(host);
        return address == null ? null : peers.of(host, 0, address);
    }

    @Override
    protected Caller caller(Peer peer) {
        return peer.isLocal() ? new LocalCaller(this::localCalls) : super.caller(peer);
    }

    private @Nullable CallHandler localCalls() {
        GroupEngine<?, ?, ?> local = slot.running();
        return local == null
                ? null
                : new ReplicaCalls(local.calls(), local.node(), slot.threads().queue(), () -> false);
    }

    /** Does nothing, because the leader is learned from the local replica and from other hosts' refusals. */
    @Override
    protected void lookUp() {}

    @Override
    protected String explain(Throwable error, Peer peer) {
        return (slot.concernsHost() && slot.running() == null ? slot.status().whyNotRunning() + "; " : "")
                + Calls.text(error);
    }
}
