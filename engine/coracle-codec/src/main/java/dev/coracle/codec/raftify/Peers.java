package dev.coracle.codec.raftify;

import java.util.List;

/**
 * A raftify request that replaces a node's list of members, all of which become voters. Responses encode the members in
 * Bincode instead.
 *
 * @param peers the new members
 */
public record Peers(List<Peer> peers) {
    /** Creates a request with an unmodifiable copy of the list. */
    public Peers {
        peers = List.copyOf(peers);
    }
}
