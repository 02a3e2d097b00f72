package dev.coracle.codec.internal;

import dev.coracle.codec.Bincode;
import dev.coracle.codec.CodecException;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The members of a raftify (Rust) cluster, as encoded with Bincode in raftify's responses.
 *
 * @param peers an unmodifiable map of the members, sorted by node ID
 * @param tls the sender's TLS settings for connecting to others, or null
 */
public record Peers(
        NavigableMap<Long, Peer> peers, @Nullable TlsConfig tls) {
    private static final InitialRole[] ROLES = InitialRole.values();

    /** The minimum size of an encoded member: its ID, an IPv4 address, its role, and an absent TLS configuration. */
    private static final int PEER_LEAST_BYTES = Long.BYTES + 10 + Integer.BYTES + 1;

    /**
     * One member of a raftify cluster.
     *
     * @param address the member's IP address and port
     * @param initialRole the role with which the member started
     * @param tls the TLS settings for connecting to the member, or null
     */
    public record Peer(
            InetSocketAddress address,
            InitialRole initialRole,
            @Nullable TlsConfig tls) {}

    /** Creates a member list with an unmodifiable, sorted copy of the map. */
    public Peers {
        peers = ascending(peers);
    }

    /** Creates a member list whose {@code tls} settings are null. */
    public static Peers of(Map<Long, Peer> peers) {
        return new Peers(ascending(peers), null);
    }

    /**
     * Encodes the members with Bincode, sorted by node ID.
     *
     * @throws IllegalArgumentException if an address is an unresolved host name
     */
    public byte[] encode() {
        Bincode.Writer out = new Bincode.Writer().u64(peers.size());
        peers.forEach((id, peer) -> {
            out.u64(id).address(peer.address).u32(peer.initialRole.ordinal());
            TlsConfig.write(peer.tls, out);
        });
        TlsConfig.write(tls, out);
        return out.toByteArray();
    }

    /**
     * Decodes a member list, whose members may be in any order.
     *
     * @throws CodecException if the bytes are not a valid member list
     */
    public static Peers decode(byte[] bytes) throws CodecException {
        Bincode.Reader in = new Bincode.Reader(bytes);
        int count = in.count(PEER_LEAST_BYTES, "peers");
        NavigableMap<Long, Peer> peers = new TreeMap<>(Long::compareUnsigned);
        for (int i = 0; i < count; i++) {
            long id = in.u64("peers.node_id");
            InetSocketAddress address = in.address("peers.addr");
            InitialRole role = ROLES[in.variant(ROLES.length, "peers.initial_role")];
            peers.put(id, new Peer(address, role, TlsConfig.read(in, "peers.client_tls_config")));
        }
        return new Peers(peers, TlsConfig.read(in, "tls_config"));
    }

    /** Returns an unmodifiable copy of a map, sorted by unsigned key. */
    public static <V> NavigableMap<Long, V> ascending(Map<Long, V> map) {
        NavigableMap<Long, V> copy = new TreeMap<>(Long::compareUnsigned);
        map.forEach(copy::put);
        return Collections.unmodifiableNavigableMap(copy);
    }
}
