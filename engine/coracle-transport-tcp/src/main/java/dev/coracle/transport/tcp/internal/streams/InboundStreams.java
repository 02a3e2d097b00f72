package dev.coracle.transport.tcp.internal.streams;

import dev.coracle.transport.tcp.internal.local.PeerHandshakeValidator;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import dev.coracle.transport.tcp.internal.wire.CallFailures;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.net.InetAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The open message streams of peers, at most one per peer. Thread-safe. */
public final class InboundStreams {
    /** The newest stream of each peer. */
    private final Map<Long, InboundStream> streams = new ConcurrentHashMap<>();

    private final PeerHandshakeValidator admission;

    public InboundStreams(PeerHandshakeValidator admission) {
        this.admission = admission;
    }

    /**
     * Registers a peer's newly accepted stream. Any earlier stream from the same peer is left over from a broken
     * connection, and is closed.
     */
    void opened(long node, InboundStream stream) {
        InboundStream older = streams.put(node, stream);
        if (older != null) {
            older.close(StatusCode.ABORTED.withText(TransportLogging.node(node) + " opened a newer stream"));
        }
        // The peer may have been removed from the cluster since its handshake was accepted, so check again. There is no
        // race: a removal first marks the peer as removed and then looks for its stream, so either the removal or this
        // check closes the stream.
        refuseIfRemoved(node);
    }

    /** Ends a peer's stream with a refusal if the peer was removed. */
    public void refuseIfRemoved(long node) {
        Verdict verdict = admission.checkNotRemoved(node);
        InboundStream stream = streams.get(node);
        if (stream != null && !verdict.isAccepted()) {
            stream.refuse(verdict);
        }
    }

    /** Returns the IP address of the given peer, or null if it has no open stream to this node. */
    public @Nullable InetAddress sourceOf(long node) {
        InboundStream stream = streams.get(node);
        return stream == null ? null : stream.callerIp();
    }

    void closed(long node, InboundStream stream) {
        streams.remove(node, stream);
    }

    public void closeAll() {
        streams.values().forEach(stream -> stream.close(StatusCode.UNAVAILABLE.withText(CallFailures.CLOSING)));
    }
}
