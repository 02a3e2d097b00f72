package dev.coracle.internal.route;

import dev.coracle.Caller;
import dev.coracle.internal.rpc.MemberList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** The peers of one {@link Sender}. Thread-safe. */
public final class Peers {
    public final Sender sender;

    private final Caller caller;
    private final Peer local;
    private final Map<Long, Peer> byId = new ConcurrentHashMap<>();

    /** Invariant: a peer with a pending try is among these. Guarded by itself. */
    private final Set<Peer> watched = new LinkedHashSet<>();

    public Peers(Sender sender, Caller caller) {
        this.sender = sender;
        this.caller = caller;
        local = create(0, "", list -> {});
    }

    /** The sender itself. */
    public Peer local() {
        return local;
    }

    /** A new peer, whose replies to pings are reported on the timer. */
    public Peer create(long clusterId, String address, Consumer<MemberList> onPing) {
        return new Peer(this, clusterId, address, caller, onPing);
    }

    /** The peer of a member or host, which stays the same as long as its cluster and its address do. */
    public Peer of(long id, long clusterId, String address) {
        Peer known = byId.get(id);
        if (known != null && known.clusterId == clusterId && known.address.equals(address)) {
            return known;
        }
        Peer next = create(clusterId, address, list -> {});
        boolean won = known == null ? byId.putIfAbsent(id, next) == null : byId.replace(id, known, next);
        return won ? next : of(id, clusterId, address);
    }

    /** The addresses that count as down. */
    public List<String> down() {
        return watched().stream().filter(Peer::isDown).map(peer -> peer.address).toList();
    }

    void onWatched(Peer peer, boolean isWatched) {
        synchronized (watched) {
            if (isWatched) {
                watched.add(peer);
            } else {
                watched.remove(peer);
            }
        }
    }

    private List<Peer> watched() {
        synchronized (watched) {
            return List.copyOf(watched);
        }
    }

    /** Fails the pending tries after a client was closed, whose timer drops its tasks. */
    public void close() {
        watched().forEach(Peer::close);
    }
}
