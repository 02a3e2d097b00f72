package dev.coracle.internal.raftify;

import dev.coracle.Caller;
import dev.coracle.Member;
import dev.coracle.StartException;
import dev.coracle.World;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.InitialRole;
import dev.coracle.codec.Peers;
import dev.coracle.codec.SocketAddresses;
import dev.coracle.codec.raftify.RequestIdResponse;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.world.Waits;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * With what a node joins a cluster of raft-rs's dialect, asked for as raftify's nodes do it, from nodes of either kind.
 *
 * @param id the node's id
 * @param members the members at that time
 */
public record RaftifyTicket(long id, List<Member> members) {
    /**
     * Gets a ticket.
     *
     * @param addresses where members listen
     * @param own where the node will listen
     */
    public static RaftifyTicket request(
            World world, World.Worker worker, Caller caller, List<String> addresses, String own, long deadlineNanos)
            throws StartException {
        RaftifyTicket ticket;
        try {
            SocketAddresses.parse(own);
            CompletableFuture<RequestIdResponse> answer =
                    RaftifyRounds.requestId(caller, worker, world.clock(), addresses, own, deadlineNanos);
            Waits.duringStart(world.threads(), answer);
            ticket = of(answer.join());
        } catch (CompletionException e) {
            @Nullable Throwable cause = e.getCause();
            if (cause instanceof StartException refused) {
                throw refused;
            }
            throw new IllegalStateException("no ticket", cause);
        } catch (CodecException | IllegalArgumentException e) {
            throw new StartException(StartException.Kind.REFUSED, "cannot join: " + e.getMessage(), e);
        }
        for (Member member : ticket.members) {
            if (member.id() == ticket.id) {
                throw new StartException(
                        StartException.Kind.REFUSED,
                        own + " is the address of " + Ids.nameOf(ticket.id)
                                + " of the cluster, whose votes and entries an empty directory would forget. Start it with"
                                + " the directory that it had; or have a member remove it, or give this node another"
                                + " address, and let it join then");
            }
        }
        return ticket;
    }

    private static RaftifyTicket of(RequestIdResponse answer) throws CodecException, StartException {
        List<Member> members = new ArrayList<>();
        Peers.decode(answer.peers().array())
                .peers()
                .forEach((peer, known) -> members.add(new Member(
                        peer,
                        SocketAddresses.format(known.address()),
                        known.initialRole() == InitialRole.LEARNER ? Member.Role.LEARNER : Member.Role.VOTER)));
        if (answer.reservedId() == answer.leaderId()) {
            throw new StartException(
                    StartException.Kind.REFUSED,
                    "the leader, " + Ids.nameOf(answer.leaderId())
                            + ", gives its own id away: a node of raftify that joined by a snapshot does not know itself."
                            + " Have another node lead, and join then");
        }
        if (members.stream().noneMatch(member -> member.id() == answer.leaderId())) {
            members.add(Member.voter(
                    answer.leaderId(), SocketAddresses.format(SocketAddresses.parse(answer.leaderAddr()))));
        }
        return new RaftifyTicket(answer.reservedId(), members);
    }
}
