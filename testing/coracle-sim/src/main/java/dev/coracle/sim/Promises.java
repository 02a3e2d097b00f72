package dev.coracle.sim;

import dev.coracle.raft.Check;
import dev.coracle.raft.Message;
import java.util.TreeMap;

/**
 * Checks that nodes remember their term and vote across crashes (Figure 2 of the Raft paper, "persistent state"). A
 * node must never return to an earlier term, and may vote only once per term. A node that requests votes has voted for
 * itself. Every method throws if one of these rules is violated.
 */
public final class Promises {
    /** The highest term and the votes that one node has revealed in its messages. */
    private static final class Given {
        private long term;
        private final TreeMap<Long, Long> votes = new TreeMap<>();
    }

    private final TreeMap<Long, Given> given = new TreeMap<>();

    /** Creates a checker that has seen no messages yet. */
    public Promises() {}

    /** Checks a message against its sender's earlier terms and votes. Call this for every message that a node sends. */
    public void onSend(Message message) {
        long voter = message.from();
        if (message instanceof Message.Vote) {
            vote(voter, message.term(), voter);
        } else if (message instanceof Message.VoteReply && !message.reject()) {
            vote(voter, message.term(), message.to());
        }
        if (message instanceof Message.Vote
                || message instanceof Message.VoteReply
                || message instanceof Message.AppendReply) {
            Given mine = of(voter);
            mine.term = Math.max(mine.term, message.term());
        }
    }

    /** Checks that a node restarts with a term no lower than any term that it has used before. */
    public void onStart(long id, long term) {
        Check.that(term >= of(id).term, "node %d starts in term %d, and was in %d", id, term, of(id).term);
    }

    private void vote(long voter, long term, long candidate) {
        Long before = of(voter).votes.putIfAbsent(term, candidate);
        Check.that(
                before == null || before == candidate,
                "node %d votes for %d in term %d, in which it voted for %d",
                voter,
                candidate,
                term,
                before == null ? 0 : before);
    }

    private Given of(long id) {
        return given.computeIfAbsent(id, absent -> new Given());
    }
}
