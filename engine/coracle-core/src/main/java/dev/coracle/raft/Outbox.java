package dev.coracle.raft;

import java.util.ArrayList;
import java.util.List;

/**
 * Queues a server's outgoing messages. Votes and append acknowledgments are held back until the state that they report
 * is durable (thesis §3.8). Rejections are held back too, so that responses stay in order. Other messages can be sent
 * immediately.
 *
 * <p>A candidate's vote for itself and a leader's acknowledgment of its own entries are also held back. They are
 * messages from the server to itself, and count toward a quorum only when they are delivered.
 */
final class Outbox {
    /** The initial capacity of the message lists, which is enough for a typical batch of outgoing messages. */
    private static final int USUAL = 4;

    private final long self;
    private final boolean votesWait;
    private List<Message> immediate = new ArrayList<>(USUAL);
    private List<Message> afterAppend = new ArrayList<>(USUAL);

    /**
     * Creates an outbox. If {@code votesWait} is true, vote requests are held until the candidate's own vote is
     * durable.
     */
    Outbox(long self, boolean votesWait) {
        this.self = self;
        this.votesWait = votesWait;
    }

    void send(Message message) {
        switch (message.type()) {
            case APPEND_REPLY, VOTE_REPLY, PRE_VOTE_REPLY -> afterAppend.add(message);
            case VOTE -> (votesWait ? afterAppend : immediate).add(message);
            default -> {
                if (message.to() == self) {
                    throw Check.fail("%s to self, which waits for nothing", message.type());
                }
                immediate.add(message);
            }
        }
    }

    /**
     * Merges an append message into the last queued append message for the same member, if their entries are
     * contiguous.
     *
     * @param maxSize the maximum encoded size of the entries in one append
     * @return true if the append was merged, and false if it must be sent separately
     */
    boolean joinAppend(Message.Append next, long maxSize) {
        for (int i = immediate.size() - 1; i >= 0; i--) {
            if (immediate.get(i) instanceof Message.Append queued && queued.to() == next.to()) {
                boolean follows = queued.term() == next.term()
                        && queued.index() + queued.entries().size() == next.index();
                boolean fits = next.entries().isEmpty()
                        || Entries.encodedSize(queued.entries()) + Entries.encodedSize(next.entries()) <= maxSize;
                if (follows && fits) {
                    immediate.set(i, queued.with(Entries.concat(queued.entries(), next.entries()), next.commit()));
                }
                return follows && fits;
            }
        }
        return false;
    }

    boolean isEmpty() {
        return immediate.isEmpty() && afterAppend.isEmpty();
    }

    boolean hasAfterAppend() {
        return !afterAppend.isEmpty();
    }

    /** Removes and returns the messages that may be sent immediately. */
    List<Message> takeImmediate() {
        List<Message> taken = immediate;
        immediate = new ArrayList<>(USUAL);
        return taken;
    }

    /** Removes and returns the messages that may be delivered only after the pending writes are durable. */
    List<Message> takeAfterAppend() {
        List<Message> taken = afterAppend;
        afterAppend = new ArrayList<>(USUAL);
        return taken;
    }
}
