package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.work.OutgoingEventsAndMessages;
import dev.coracle.entities.internal.work.UncommittedBatchState;

/**
 * Limits chains of messages in which handling one message sends several more. Backpressure cannot stop such a chain,
 * because the inbox shrinks only if its messages are handled, which sends even more. Chains that do not multiply are
 * not limited, because they do not fill the inbox.
 */
final class MessageFanOutLimit {
    /**
     * How many times the number of messages may double, through handlers that each send several more, before the limit
     * applies. With 16 doublings, one message can fan out into 65,536 messages.
     */
    private static final int FREE_DOUBLINGS = 16;

    private static final int MAX_WAITING = 100_000;

    static final String TOO_MANY = "its chain of messages keeps multiplying, and " + MAX_WAITING
            + " wait in this shard. End the chain, or let timers send its parts";

    private MessageFanOutLimit() {}

    /**
     * Updates the fan-out count of a handler's outgoing messages. The count says how often the number of messages has
     * doubled since the original message. Returns false instead if the count is too high and too many messages are
     * already waiting in this shard.
     */
    static boolean maybeExtend(
            PendingTimerOrMessage job, OutgoingEventsAndMessages effects, UncommittedBatchState batch) {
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
