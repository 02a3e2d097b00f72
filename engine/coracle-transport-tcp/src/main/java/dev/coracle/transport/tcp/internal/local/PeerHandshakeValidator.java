package dev.coracle.transport.tcp.internal.local;

import dev.coracle.codec.Dialect;
import dev.coracle.transport.tcp.internal.port.AcceptedConnection;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.spi.RefusalCode;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/** Accepts or refuses the handshakes of peers, and remembers which nodes were removed. Thread-safe. */
public final class PeerHandshakeValidator {
    /** The refusal of a process that waits to bootstrap or join a cluster. Callers recognize its text. */
    public static final Verdict NOT_A_MEMBER_YET =
            Verdict.refused(RefusalCode.CLUSTER, "the process here has no data, and is not a member yet");

    /** How many removed nodes are remembered. The oldest removal is forgotten first. */
    private static final int MAX_REMOVED = 10_000;

    private final Map<Long, Boolean> removed = Collections.synchronizedMap(new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Boolean> eldest) {
            return size() > MAX_REMOVED;
        }
    });

    private final TcpSettings config;

    public PeerHandshakeValidator(TcpSettings config) {
        this.config = config;
    }

    /** Marks a node as removed from the cluster, so that its handshakes are refused from now on. */
    public void remove(long node) {
        removed.put(node, true);
    }

    /** Admits a node again if it was removed. */
    public void add(long node) {
        removed.remove(node);
    }

    /**
     * Checks a peer's handshake. If it is accepted, the connection counts toward the server's limit on connections from
     * cluster members, instead of the limit for clients.
     */
    public Verdict checkHandshake(Handshake handshake, Connection connection, AcceptedConnection caller) {
        Verdict verdict = verdictFor(handshake, connection);
        if (verdict.isAccepted()) {
            caller.place().admitMember();
        }
        return verdict;
    }

    /** Tells the listener if a handshake is from another cluster. A node that has not started yet may wait for that. */
    public void reportOtherCluster(Handshake handshake) {
        if (handshake.version() != Handshake.VERSION || handshake.clusterId() == config.clusterId) {
            return;
        }
        if (handshake.receiver() == config.id) {
            config.listener.mistaken(handshake);
        } else {
            config.listener.misaddressed(handshake);
        }
    }

    private Verdict verdictFor(Handshake handshake, Connection connection) {
        if (handshake.version() != Handshake.VERSION) {
            return mismatch(RefusalCode.VERSION, "version", Handshake.VERSION, handshake.version());
        }
        if (handshake.clusterId() != config.clusterId) {
            reportOtherCluster(handshake);
            if (config.admission.isWaiting()) {
                return NOT_A_MEMBER_YET;
            }
            Verdict other = mismatch(RefusalCode.CLUSTER, "cluster", config.clusterId, handshake.clusterId());
            return isOtherSort(handshake)
                    ? Verdict.refused(RefusalCode.CLUSTER, other.text() + "; " + otherSort(config.host))
                    : other;
        }
        if (handshake.group() != config.handshakeGroup()) {
            return isOtherSort(handshake)
                    ? Verdict.refused(RefusalCode.GROUP, otherSort(config.host))
                    : mismatch(RefusalCode.GROUP, "group", config.group, handshake.group());
        }
        if (config.dialect == Dialect.RAFT_RS) {
            return Verdict.refused(RefusalCode.DIALECT, "this cluster speaks raftify's protocol");
        }
        Verdict kind = config.admission.admitKind(handshake.clusterKind());
        if (!kind.isAccepted()) {
            return kind;
        }
        // Check for a removed caller before checking the receiver's ID. A member that was removed while it was down may
        // find different nodes at the addresses that it knows, and must still learn that it was removed.
        Verdict verdict = checkNotRemoved(handshake.node());
        if (!verdict.isAccepted()) {
            return verdict;
        }
        if (handshake.receiver() != config.id) {
            return Verdict.refused(
                    RefusalCode.RECEIVER,
                    "this is " + TransportLogging.node(config.id) + ", the caller wants "
                            + TransportLogging.node(handshake.receiver()));
        }
        if (handshake.node() == config.id) {
            return Verdict.refused(
                    RefusalCode.INCARNATION,
                    handshake.incarnation() == config.incarnation
                            ? TransportLogging.node(config.id) + " calls itself"
                            : "another node has the id of this one, " + Long.toUnsignedString(config.id));
        }
        return config.admission.admit(handshake, connection);
    }

    private boolean isOtherSort(Handshake handshake) {
        return config.host != (handshake.group() == TcpSettings.ALL_GROUPS);
    }

    /**
     * Returns the error message with which a multi-group host refuses a connection from a single-group member, or vice
     * versa.
     */
    public static String otherSort(boolean hostWasCalled) {
        return (hostWasCalled
                        ? "this is a host of many groups, and the caller is a single member"
                        : "this is a single member, and the caller is a host of many groups")
                + ". They cannot be in one cluster: correct the address";
    }

    /** Refuses a removed node and accepts any other. */
    public Verdict checkNotRemoved(long node) {
        return removed.containsKey(node)
                ? Verdict.refused(RefusalCode.REMOVED, TransportLogging.node(node) + " was removed from the cluster")
                : Verdict.ACCEPTED;
    }

    public static Verdict mismatch(RefusalCode code, String field, long own, long other) {
        return Verdict.refused(
                code,
                field + ": it is " + Long.toUnsignedString(own) + " here, the caller has "
                        + Long.toUnsignedString(other));
    }
}
