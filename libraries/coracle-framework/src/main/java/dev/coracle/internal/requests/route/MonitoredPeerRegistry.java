package dev.coracle.internal.requests.route;

import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.rpc.MemberList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * The remote processes to which one client, host or member sends requests, each with a monitor of its responsiveness.
 * Thread-safe.
 */
public final class MonitoredPeerRegistry {
    public final RequestClockAndTimeouts sender;

    private final Caller caller;
    private final MonitoredPeer local;
    private final Map<Long, MonitoredPeer> byId = new ConcurrentHashMap<>();

    /** The peers that are being monitored, which include every peer with a pending call. The set is its own lock. */
    private final Set<MonitoredPeer> watched = new LinkedHashSet<>();

    public MonitoredPeerRegistry(RequestClockAndTimeouts sender, Caller caller) {
        this.sender = sender;
        this.caller = caller;
        local = create(0, "", list -> {});
    }

    /** Returns the peer that represents the local process. */
    public MonitoredPeer local() {
        return local;
    }

    /** Creates a peer whose ping responses are passed to {@code onPing} on the timer thread. */
    public MonitoredPeer create(long clusterId, String address, Consumer<MemberList> onPing) {
        return new MonitoredPeer(this, clusterId, address, caller, onPing);
    }

    /**
     * Returns the peer for a member or host. The same instance is returned as long as the cluster ID and the address do
     * not change.
     */
    public MonitoredPeer of(long id, long clusterId, String address) {
        MonitoredPeer known = byId.get(id);
        if (known != null && known.clusterId == clusterId && known.address.equals(address)) {
            return known;
        }
        MonitoredPeer next = create(clusterId, address, list -> {});
        boolean won = known == null ? byId.putIfAbsent(id, next) == null : byId.replace(id, known, next);
        return won ? next : of(id, clusterId, address);
    }

    /** Returns the addresses of the peers that are marked as down. */
    public List<String> down() {
        return watched().stream()
                .filter(MonitoredPeer::isDown)
                .map(peer -> peer.address)
                .toList();
    }

    void onWatched(MonitoredPeer peer, boolean isWatched) {
        synchronized (watched) {
            if (isWatched) {
                watched.add(peer);
            } else {
                watched.remove(peer);
            }
        }
    }

    private List<MonitoredPeer> watched() {
        synchronized (watched) {
            return List.copyOf(watched);
        }
    }

    /**
     * Fails the pending calls to all peers. Called when a client is closed. The calls would otherwise never time out,
     * because the timer of a closed client no longer runs tasks.
     */
    public void close() {
        watched().forEach(MonitoredPeer::close);
    }
}
