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

/** Sends the requests of a host's own client through the local replica while that runs, and otherwise through other hosts. */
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
            // A host of level 7 would not refuse the messages.
            attempt.giveUp(Replies.refused("the recipient has been replaced"));
            return null;
        } else if (local == null || isAlwaysEncoded(task)) {
            return choose(attempt, nowNanos, row);
        } else if (task.kind() == CallKind.REQUIRE_VERSION || local.settings().service != null) {
            // A client's task of this kind cannot be performed as it is, and a service must check each command.
            return toHost(ownHost, peers.local(), row, true);
        }
        local.route().send(attempt, attempt.tryDeadlineNanos() - nowNanos);
        return null;
    }

    /** These lack the leader's parts until they are decoded there. */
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

    /** The local replica and the refusals of the others tell of the leader. */
    @Override
    protected void lookUp() {}

    @Override
    protected String explain(Throwable error, Peer peer) {
        return (slot.concernsHost() && slot.running() == null ? slot.status().whyNotRunning() + "; " : "")
                + Calls.text(error);
    }
}
