package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.work.Outgoing;

/**
 * Bounds messages that multiply. A full inbox cannot hold them back, since only running them shrinks it. A chain that does not multiply takes no
 * further room, and only its share of each batch.
 */
final class Chains {
    /** A single message may become 65,536 without any check. */
    private static final int FREE_DOUBLINGS = 16;

    private static final int MAX_WAITING = 100_000;

    static final String TOO_MANY = "its chain of messages keeps multiplying, and " + MAX_WAITING
            + " wait in this shard. End the chain, or let timers send its parts";

    private Chains() {}

    /** Notes in a job's messages how far their chain has grown. Returns false if it must not grow now. */
    static boolean maybeExtend(Job job, Outgoing effects, long waitingJobs) {
        Letter cause = job.letter();
        int count = effects.messageCount();
        if (cause == null || count == 0) {
            return true;
        }
        int doublings = cause.doublings() + Integer.SIZE - Integer.numberOfLeadingZeros(count - 1);
        if (count > 1 && doublings > FREE_DOUBLINGS && waitingJobs >= MAX_WAITING && !job.isForced()) {
            return false;
        }
        if (doublings > 0) {
            effects.setDoublings(Math.min(doublings, FREE_DOUBLINGS));
        }
        return true;
    }
}
