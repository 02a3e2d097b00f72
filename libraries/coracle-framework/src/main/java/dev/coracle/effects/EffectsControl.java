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
     * Lists the group's next timers in the order of their due times. Timers that were scheduled by entities
     * ({@code coracle-entities}) are not included.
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
     * Lets the group publish its events and run the tasks of its entities. Coracle suspends both when a group is
     * restored from a backup or recovered. If the group was restored under another name, Coracle also suspends its timers and messages, and this
     * method resumes those too. Has no effect if nothing is suspended.
     *
     * <p>Called on a whole cluster rather than on a hosted group, this method ends a
     * {@linkplain dev.coracle.StoppedHost.Source#rehearsal rehearsal}. It does not release the hosted groups.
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
     * Resumes the delivery of messages to another group, after delivery has stopped because of a {@link Gap}. A gap
     * arises when sender and recipient were restored to different points in time, and so disagree about which messages
     * have been delivered.
     *
     * <p>Accepting the gap does not repair it. Messages that the recipient has lost are not sent again. Messages that
     * the recipient has applied stay applied, even if the sender has lost the commands that sent them.
     *
     * <p>Delivery also stops if a restored group has messages for a recipient that no longer exists, or if the recipient
     * was deleted while it could not respond. In those cases, this method returns the waiting messages to the sender,
     * although the recipient may have applied them. Messages to a set of shards are returned once each shard's gap is accepted.
     *
     * @param group the name of the recipient, such as {@code accounts/3}
     * @return a future that completes when the gap has been accepted, or fails if there is no such gap
     */
    CompletableFuture<@Nullable Void> acceptGap(String group);
}
