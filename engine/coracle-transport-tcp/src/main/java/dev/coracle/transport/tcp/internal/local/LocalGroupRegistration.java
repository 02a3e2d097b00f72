package dev.coracle.transport.tcp.internal.local;

import dev.coracle.node.SnapshotStore;
import dev.coracle.transport.tcp.internal.port.GroupRequestQuota;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import org.jspecify.annotations.Nullable;

/**
 * The transport's record of one Raft group's member in this process. If a group is detached from the transport and
 * attached again, it gets a new instance.
 */
public final class LocalGroupRegistration {
    /**
     * The ID of the transport's main Raft group: a standalone member's only group, or the group that manages a cluster
     * of multi-group hosts.
     */
    public static final long ROOT = 0;

    /**
     * The ID that identifies this group in messages between hosts. It is used only on the wire: the group's own node
     * and snapshot store know the group as {@link TcpSettings#group}.
     */
    public final long id;

    public final long member;
    public final long clusterId;
    public final InboundMessageDispatcher inbox;
    public final SnapshotStore snapshots;
    public final CallHandler callHandler;

    /** This group's share of the limit on incoming requests, or null if it is the transport's only group. */
    public final @Nullable GroupRequestQuota requests;

    LocalGroupRegistration(
            TcpSettings config,
            long id,
            long member,
            long clusterId,
            SnapshotStore snapshots,
            CallHandler callHandler) {
        this.id = id;
        this.member = member;
        this.clusterId = clusterId;
        this.snapshots = snapshots;
        this.callHandler = callHandler;
        inbox = new InboundMessageDispatcher(config.group);
        requests = config.host ? new GroupRequestQuota() : null;
    }

    /** Returns the name to use for another member of this group in log and error messages. */
    public String nameOf(long peer) {
        return id == ROOT
                ? TransportLogging.node(peer)
                : TransportLogging.node(peer) + " of group " + Long.toUnsignedString(id);
    }
}
