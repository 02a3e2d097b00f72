package dev.coracle.internal.management.raftify;

import dev.coracle.Member;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.InitialRole;
import dev.coracle.codec.internal.Peers;
import dev.coracle.codec.internal.SocketAddresses;
import dev.coracle.codec.raftify.RequestIdResponse;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.world.BlockingWaitUtils;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The data that a node needs to join a cluster that uses the raft-rs protocol. Any member supplies it through the Rust
 * library raftify's gRPC service.
 *
 * @param id the member ID reserved for the joining node
 * @param members the members at the time the ticket was issued
 */
public record RaftifyJoinClusterResponse(long id, List<Member> members) {
    /**
     * Asks an existing member for a new member ID and the member list, and blocks until they arrive.
     *
     * @param addresses the addresses of existing members
     * @param ownAddress the joining node's address
     */
    public static RaftifyJoinClusterResponse request(
            World world,
            World.Worker worker,
            CompletableFuture<StopReason> stopped,
            Caller caller,
            List<String> addresses,
            String ownAddress,
            long deadlineNanos)
            throws StartException {
        RaftifyJoinClusterResponse ticket;
        try {
            SocketAddresses.parse(ownAddress);
            CompletableFuture<RequestIdResponse> response = new RaftifyRequestRetrier(caller, worker, world.clock())
                    .requestId(addresses, ownAddress, deadlineNanos);
            ticket = of(BlockingWaitUtils.forTicket(world.threads(), response, stopped));
        } catch (CodecException | IllegalArgumentException e) {
            throw new StartException(StartException.Kind.REFUSED, "cannot join: " + e.getMessage(), e);
        }
        for (Member member : ticket.members) {
            if (member.id() == ticket.id) {
                throw new StartException(
                        StartException.Kind.REFUSED,
                        ownAddress + " is the address of " + MemberIds.nameOf(ticket.id)
                                + " of the cluster, whose votes and entries would be lost with an empty directory."
                                + " Start it with its original directory. To join as a new node, remove that member"
                                + " first or use another address");
            }
        }
        return ticket;
    }

    private static RaftifyJoinClusterResponse of(RequestIdResponse response) throws CodecException, StartException {
        List<Member> members = new ArrayList<>();
        Peers.decode(response.peers().array())
                .peers()
                .forEach((peer, known) -> members.add(new Member(
                        peer,
                        SocketAddresses.format(known.address()),
                        known.initialRole() == InitialRole.LEARNER ? Member.Role.LEARNER : Member.Role.VOTER)));
        if (response.reservedId() == response.leaderId()) {
            throw new StartException(
                    StartException.Kind.REFUSED,
                    "the leader, " + MemberIds.nameOf(response.leaderId())
                            + ", offered its own id: a raftify node that joined from a snapshot does not list itself."
                            + " Transfer leadership to another node and join again");
        }
        if (members.stream().noneMatch(member -> member.id() == response.leaderId())) {
            members.add(Member.voter(
                    response.leaderId(), SocketAddresses.format(SocketAddresses.parse(response.leaderAddr()))));
        }
        return new RaftifyJoinClusterResponse(response.reservedId(), members);
    }
}
