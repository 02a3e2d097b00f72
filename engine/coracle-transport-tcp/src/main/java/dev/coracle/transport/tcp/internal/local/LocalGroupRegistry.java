package dev.coracle.transport.tcp.internal.local;

import static dev.coracle.node.transport.TransportSettingsValidator.require;

import dev.coracle.node.SnapshotStore;
import dev.coracle.raft.Message;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The Raft groups that share a transport: the root group and, on a host, the groups added with {@code attach}.
 * Thread-safe.
 */
public final class LocalGroupRegistry {
    /** The transport's main Raft group. Message delivery to it starts and stops with the transport. */
    public final LocalGroupRegistration root;

    private final TcpSettings config;

    // The groups by group ID and by cluster ID. Both maps are modified under this object's lock, and read without the
    // lock.
    private final Map<Long, LocalGroupRegistration> byId = new ConcurrentHashMap<>();
    private final Map<Long, LocalGroupRegistration> byClusterId = new ConcurrentHashMap<>();

    public LocalGroupRegistry(TcpSettings config) {
        this.config = config;
        root = new LocalGroupRegistration(
                config, LocalGroupRegistration.ROOT, config.id, config.clusterId, config.snapshots, config.callHandler);
        add(root);
    }

    /**
     * Adds a group. If {@link #close} has already been called, no messages are delivered to the new group.
     *
     * @throws IllegalArgumentException if the group ID or cluster ID is in use, or the member belongs to another host
     */
    public synchronized LocalGroupRegistration attach(
            long id, long member, long clusterId, SnapshotStore snapshots, CallHandler callHandler) {
        require(!byId.containsKey(id), "group", id, "is attached already");
        require(
                config.nodeOf(member) == config.id,
                "memberId",
                member,
                "must have this host's id " + config.id + " as its lower half");
        require(clusterId != 0, "clusterId", clusterId, "must not be 0, which means unknown");
        require(!byClusterId.containsKey(clusterId), "clusterId", clusterId, "belongs to another group");
        LocalGroupRegistration group =
                new LocalGroupRegistration(config, id, member, clusterId, snapshots, callHandler);
        if (root.inbox.isClosed()) {
            group.inbox.close();
        }
        add(group);
        return group;
    }

    private void add(LocalGroupRegistration group) {
        byId.put(group.id, group);
        byClusterId.put(group.clusterId, group);
    }

    public synchronized void detach(LocalGroupRegistration group) {
        byId.remove(group.id, group);
        byClusterId.remove(group.clusterId, group);
    }

    /** Returns the group with this ID if its node accepts messages, or else null. */
    public @Nullable LocalGroupRegistration running(long id) {
        LocalGroupRegistration group = byId.get(id);
        return group != null && group.inbox.isStarted() && !group.inbox.isClosed() ? group : null;
    }

    /** Returns the group with this cluster ID, or null if there is none. The ID 0 selects the root group. */
    public @Nullable LocalGroupRegistration ofCluster(long clusterId) {
        return clusterId == 0 || clusterId == root.clusterId ? root : byClusterId.get(clusterId);
    }

    /** Returns why a message received from the node {@code sender} is invalid, or null if it is valid. */
    public @Nullable CallStatus fault(Message message, long sender) {
        if (message.type().isLocal()) {
            return StatusCode.INVALID_ARGUMENT.withText(
                    "Message.type: " + message.type().etcdName() + " is a local message and must not be sent");
        }
        if (config.nodeOf(message.from()) != sender) {
            return StatusCode.INVALID_ARGUMENT.withText("Message.from: " + Long.toUnsignedString(message.from())
                    + " is not the sender " + Long.toUnsignedString(sender));
        }
        if (config.nodeOf(message.to()) != config.id) {
            return StatusCode.INVALID_ARGUMENT.withText("Message.to: " + Long.toUnsignedString(message.to())
                    + " is not this node, " + Long.toUnsignedString(config.id));
        }
        return null;
    }

    /** Stops delivering messages to all groups. */
    public synchronized void close() {
        byId.values().forEach(group -> group.inbox.close());
    }
}
