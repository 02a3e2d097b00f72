package dev.coracle.internal.request;

import dev.coracle.Caller;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.local.Contacts;
import dev.coracle.internal.state.Membership;
import dev.coracle.internal.state.Replica;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.raft.Status;
import dev.coracle.transport.grpc.CallException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What a {@link LeaderTask} works with. */
public record TaskContext(
        RaftNode node,
        Replica<?, ?> replica,
        LeaderRules rules,
        ClusterFile file,
        Caller caller,
        Contacts contacts,
        Clock clock,
        RequestTimer timer,
        long electionNanos) {
    private static final String REPLICATING = "StateReplicate";

    /** Proposes a command in its envelope. */
    public void propose(byte[] data, long deadlineNanos, Reply<@Nullable Object> reply) {
        node.propose(data, replica.format().commandContext(clock.timeMillis()), deadlineNanos, reply);
    }

    /**
     * Goes on, on the applier's thread, with the members as of now if this node leads. A new leader has not applied what
     * its predecessors committed, and would refuse or allow by an old state: hence the read.
     */
    public void withMembership(long deadlineNanos, Reply<?> reply, Consumer<Membership> next) {
        node.read(deadlineNanos, new Reply<>() {
            @Override
            public void done(Long index) {
                long leader = node.view().leader();
                if (leader == node.id()) {
                    next.accept(replica.membership());
                } else {
                    reply.failed(notLeader(leader));
                }
            }

            @Override
            public void failed(Failure failure) {
                reply.failed(failure);
            }
        });
    }

    /** Calls another node. A malformed address fails the call. */
    public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
        try {
            return caller.call(address, kind, request, timeout);
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Why a call got no answer, if the network says so. */
    public static CallException.@Nullable Kind kindOf(@Nullable Throwable error) {
        Throwable cause = error instanceof CompletionException ? error.getCause() : error;
        return cause instanceof CallException call ? call.kind() : null;
    }

    /** Refuses a request about sessions in a cluster without them; false in one that has them. */
    public boolean refusesSessions(Reply<?> reply) {
        return refuses(rules.whyNoSessions(), reply);
    }

    /** Refuses a request with an incarnation in a cluster without them; false in one that has them. */
    public boolean refusesIncarnations(Reply<?> reply) {
        return refuses(rules.whyNoIncarnations(), reply);
    }

    private static boolean refuses(@Nullable String reason, Reply<?> reply) {
        if (reason != null) {
            reply.failed(Replies.refused(reason));
        }
        return reason != null;
    }

    /** Says that another node leads, or none. */
    public Failure notLeader(long leader) {
        return new Failure(Failure.Kind.NOT_LEADER, leader, Ids.nameOf(node.id()) + " does not lead");
    }

    /**
     * Hands leadership to that of some voters which answers and has the most; fails with the news of the new leader, or with
     * the reason why there is none.
     */
    public void handOver(List<Long> voters, long deadlineNanos, Reply<?> reply) {
        node.status(deadlineNanos, Replies.onDone(reply, status -> {
            // To one that has just gone, or is far behind, nothing is replicated.
            List<Long> candidates = status.raft().progress().stream()
                    .filter(peer -> peer.id() != node.id()
                            && voters.contains(peer.id())
                            && peer.recentlyActive()
                            && peer.state().equals(REPLICATING))
                    .sorted(Comparator.comparingLong(Status.PeerProgress::match).reversed())
                    .map(Status.PeerProgress::id)
                    .toList();
            if (candidates.isEmpty()) {
                reply.failed(new Failure(
                        Failure.Kind.TRANSFERRING,
                        node.id(),
                        "no other voter answers the leader, " + Ids.nameOf(node.id()) + ", that could take over"));
                return;
            }
            transferToFirst(candidates, deadlineNanos, reply);
        }));
    }

    /** Tries the candidates in turn: one whose disk is full or whose state machine stalls does not take over. */
    private void transferToFirst(List<Long> candidates, long deadlineNanos, Reply<?> reply) {
        node.transferLeadership(candidates.get(0), deadlineNanos, new Reply<>() {
            @Override
            public void done(Long leader) {
                reply.failed(notLeader(leader));
            }

            @Override
            public void failed(Failure failure) {
                boolean declined = failure.kind() == Failure.Kind.REFUSED_TRANSFER && failure.leader() == node.id();
                if (declined && candidates.size() > 1) {
                    transferToFirst(candidates.subList(1, candidates.size()), deadlineNanos, reply);
                } else {
                    reply.failed(new Failure(Failure.Kind.TRANSFERRING, failure.leader(), failure.text()));
                }
            }
        });
    }
}
