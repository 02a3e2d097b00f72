package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import java.util.SortedMap;

/**
 * The information that a node needs to join a cluster, issued by the leader.
 *
 * @param clusterId the cluster's ID
 * @param id the member ID reserved for the node
 * @param leader the ID of the leader that issued the ticket
 * @param peers the members' addresses, by ID
 * @param kind the kind of application that the leader runs
 */
public record JoinClusterResponse(long clusterId, long id, long leader, SortedMap<Long, String> peers, String kind) {
    public void write(ByteWriter out) {
        out.int64(clusterId).int64(id).int64(leader).int32(peers.size());
        peers.forEach((peer, address) -> out.int64(peer).text(address));
        out.text(kind);
    }

    public static JoinClusterResponse read(ByteReader in) throws MalformedException {
        long clusterId = in.int64("clusterId");
        long id = in.int64("id");
        long leader = in.int64("leader");
        SortedMap<Long, String> peers = MemberIds.byId();
        for (int i = in.count("peers", 12); i > 0; i--) {
            peers.put(in.int64("peer"), in.text("address"));
        }
        return new JoinClusterResponse(clusterId, id, leader, peers, in.text("kind"));
    }
}
