package dev.coracle.transport.http;

import dev.coracle.node.transport.HostPort;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The registry of other nodes: members, unknown nodes that advertised their address, and removed nodes. It may be
 * queried from any thread.
 */
final class PeerRegistry {
    private static final Logger LOG = LoggerFactory.getLogger(HttpTransport.class);

    /** The maximum number of removed nodes to remember. The oldest is forgotten first. */
    private static final int MOST_REMOVED = 10_000;

    private static final int MOST_STRANGERS = 16;

    private final TransportContext context;
    private final Map<Long, PeerConnections> links = new ConcurrentHashMap<>();

    private final Map<Long, Boolean> removed = Collections.synchronizedMap(new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Boolean> eldest) {
            return size() > MOST_REMOVED;
        }
    });

    PeerRegistry(TransportContext context) {
        this.context = context;
    }

    @Nullable
    PeerConnections link(long id) {
        return links.get(id);
    }

    boolean isRemoved(long id) {
        return removed.containsKey(id);
    }

    /** Checks whether a node is a cluster member. Called on the event loop. */
    boolean isMember(long id) {
        PeerConnections link = links.get(id);
        return link != null && link.isMember();
    }

    /** Registers a node as a member, even if it was removed earlier. */
    void add(long id, HostPort address) {
        removed.remove(id);
        PeerConnections link = links.computeIfAbsent(id, peer -> new PeerConnections(context, peer));
        context.run(() -> link.setAddress(address, true));
    }

    void remove(long id) {
        removed.put(id, true);
        PeerConnections link = links.remove(id);
        if (link != null) {
            context.run(() -> link.close(link.name() + " was removed"));
        }
    }

    /**
     * Registers an unknown node so that it can receive replies. It may be a new member that this node has not heard of
     * yet. Called on the event loop.
     *
     * @param urls the node's advertised URLs, separated by commas
     */
    void addStranger(long id, @Nullable String urls) {
        if (urls == null || id == 0 || id == context.config.id || isRemoved(id) || links.containsKey(id)) {
            return;
        }
        long strangers =
                links.values().stream().filter(link -> !link.isMember()).count();
        if (strangers == MOST_STRANGERS) {
            LOG.debug(
                    "{} at {} is ignored: there are {} unknown peers already",
                    TransportContext.name(id),
                    urls,
                    strangers);
            return;
        }
        try {
            HostPort address =
                    PeerAddress.parse(urls.split(",", 2)[0], context.config.tls(), RaftHttpProtocol.PEER_URLS);
            PeerConnections link = new PeerConnections(context, id);
            if (links.putIfAbsent(id, link) == null) {
                LOG.info("{} at {}: not a member yet, but it will receive responses", link.name(), address);
                link.setAddress(address, false);
            }
        } catch (IllegalArgumentException e) {
            LOG.debug("{} announced its address, but {}", TransportContext.name(id), e.getMessage());
        }
    }

    /** Closes the links to all peers. Called on the event loop. */
    void closeAll() {
        links.values().forEach(link -> link.close("this node is closing"));
    }

    /** Aborts all outgoing snapshot transfers. Called on the event loop. */
    void cancelSnapshots(String reason) {
        links.values().forEach(link -> link.cancelSnapshot(reason));
    }
}
