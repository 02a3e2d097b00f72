package dev.coracle.effects;

import dev.coracle.RaftException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * What an operator can do about the effects of one group. Each request goes to its leader, may be repeated, and fails with a
 * {@link RaftException}.
 */
public interface EffectsControl {
    /** Asks what is pending, and why. */
    CompletableFuture<EffectsStatus> status();

    /** Lists the timers that are due next, in their order: up to {@code limit}, which must be from 1 to 1,000. Those of entities are left out. */
    default CompletableFuture<List<PendingTimer>> timers(int limit) {
        return CompletableFuture.failedFuture(new UnsupportedOperationException("timers"));
    }

    /** Counts the events that {@link #dropEvents} would discard now. */
    default CompletableFuture<Long> countEvents(String topic, EffectId upTo) {
        return CompletableFuture.failedFuture(new UnsupportedOperationException("countEvents"));
    }

    /**
     * Lets a cluster that was restored or recovered publish its events. A group that was restored under another name also fires its timers
     * and sends its messages from then on. Does nothing in another cluster.
     */
    CompletableFuture<@Nullable Void> releasePublishers();

    /** Discards the pending events of a topic up to and including an id. A batch that is on its way may still arrive. */
    CompletableFuture<@Nullable Void> dropEvents(String topic, EffectId upTo);

    /**
     * Continues the messages to a group that disagrees about the last one, as groups do that were restored from different
     * moments. What lies between those moments stays lost, or stays applied without its cause. Refused unless there
     * is such a gap.
     *
     * <p>A restored group also waits for a recipient that was deleted. This call then has its messages returned.
     *
     * @param group the recipient, such as {@code accounts/3}
     */
    CompletableFuture<@Nullable Void> acceptGap(String group);
}
