package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.work.OutgoingEffects;
import dev.coracle.entities.internal.work.PendingBatch;

/**
 * Limits the fan-out of message chains, in which each message sends several more. Backpressure cannot stop such a
 * chain, because only running its messages shrinks the inbox. A chain that does not multiply needs no more space, and
 * takes only its share of each batch.
 */
final class MessageFanOutLimit {
    /** The number of times that a chain may double unchecked, which lets one message become 65,536. */
    private static final int FREE_DOUBLINGS = 16;

    private static final int MAX_WAITING = 100_000;

    static final String TOO_MANY = "its chain of messages keeps multiplying, and " + MAX_WAITING
            + " wait in this shard. End the chain, or let timers send its parts";

    private MessageFanOutLimit() {}

    /** Records the chain's growth in the messages that a job sends. Returns false if the chain must not grow now. */
    static boolean maybeExtend(TimerOrMessageJob job, OutgoingEffects effects, PendingBatch batch) {
        Letter cause = job.letter();
        int count = effects.messageCount();
        if (cause == null || count == 0) {
            return true;
        }
        int doublings = cause.doublings() + Integer.SIZE - Integer.numberOfLeadingZeros(count - 1);
        if (count > 1 && doublings > FREE_DOUBLINGS && batch.waitingJobs(job.key()) >= MAX_WAITING && !job.isForced()) {
            return false;
        }
        if (doublings > 0) {
            effects.setDoublings(Math.min(doublings, FREE_DOUBLINGS));
        }
        return true;
    }
}
