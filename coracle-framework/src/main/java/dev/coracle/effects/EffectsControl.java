package dev.coracle.effects;

import dev.coracle.RaftException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Administrative operations on the pending events, timers and messages of one group. Each request is sent to the
 * group's leader and is safe to retry. Failed futures complete with a {@link RaftException}.
 */
public interface EffectsControl {
    /**
     * Queries the group's pending events, timers and messages, and the reasons for any delay.
     *
     * @return a future that completes with the leader's status
     */
    CompletableFuture<EffectsStatus> status();

    /**
     * Lists the group's next timers in the order of their due times. The timers of entities are not included.
     *
     * @param limit the maximum number of timers, from 1 to 1,000
     * @return a future that completes with the pending timers
     */
    default CompletableFuture<List<PendingTimer>> timers(int limit) {
        return CompletableFuture.failedFuture(new UnsupportedOperationException("timers"));
    }

    /**
     * Counts the pending events of a topic up to and including the given ID, as a dry run of {@link #dropEvents}.
     *
     * @return a future that completes with the number of events that would be discarded
     */
    default CompletableFuture<Long> countEvents(String topic, EffectId upTo) {
        return CompletableFuture.failedFuture(new UnsupportedOperationException("countEvents"));
    }

    /**
     * Resumes the publishing of events, which is suspended after a cluster has been restored from a backup or
     * recovered. A group that was restored under another name also resumes its timers and messages. Has no effect on
     * any other cluster.
     *
     * @return a future that completes when publishing has been enabled
     */
    CompletableFuture<@Nullable Void> releasePublishers();

    /**
     * Discards the pending events of a topic up to and including the given ID. A batch that is already being published
     * may still arrive.
     *
     * @return a future that completes when the events have been discarded
     */
    CompletableFuture<@Nullable Void> dropEvents(String topic, EffectId upTo);

    /**
     * Accepts a {@link Gap} in the messages to another group, so that delivery resumes. A gap arises when sender and
     * recipient were restored from different points in time. Messages in the gap stay lost, or stay applied although
     * the sender no longer has the commands that sent them.
     *
     * <p>A restored group also waits for a recipient that has been deleted. In that case, this method causes the
     * waiting messages to be returned to the sender.
     *
     * @param group the name of the recipient, such as {@code accounts/3}
     * @return a future that completes when the gap has been accepted, or fails if there is no such gap
     */
    CompletableFuture<@Nullable Void> acceptGap(String group);
}
