package dev.coracle.testkit.internal.operations;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Gap;
import dev.coracle.effects.LastEvent;
import dev.coracle.effects.PendingTimer;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Receives notifications of the operator's actions, and of the losses that the hosts report. Implementations must be
 * thread-safe.
 */
public interface Reports {
    /**
     * Called before a change to a group. From now on the change may take effect, possibly more than once. Each group
     * has at most one change in progress.
     */
    void beforeChange(String group, Change change);

    /** Called when the change to a group has finished. */
    void afterChange(String group);

    /**
     * Called when a group has been deleted. {@code dropped} is its final effects status, or null if no effects were
     * pending.
     */
    void onDeleted(String group, @Nullable EffectsStatus dropped);

    /**
     * Called when a group has been deleted but its dropped effects are unknown, because the deletion could not
     * determine them or its response was lost.
     */
    void onDeletedInDoubt(String group);

    /**
     * Called when a restore or recovery reports the ID of the last event that survived in a group. This call precedes
     * {@link #afterChange}.
     */
    void onLastEvent(LastEvent last);

    /**
     * Called before the operator deploys a deliberately faulty application release. The operator makes no changes to
     * groups until {@link #afterTrial} has been called.
     */
    void beforeTrial();

    /**
     * Called after the faulty release has been rolled back. {@code warned} names the groups that reported effects
     * different from those recorded in their logs.
     */
    void afterTrial(Set<String> warned);

    void onTimers(String group, List<PendingTimer> timers);

    void beforeBackup(Backup backup);

    /** Called after a backup has succeeded. Not called if the backup failed. */
    void afterBackup(Backup backup);

    /** Called when all hosts have been wiped, before a new cluster is restored from {@code backup}. */
    void onClusterLost(Backup backup);

    /**
     * Called when the cluster reports two groups that disagree on the messages between them. Neither group has a change
     * in progress.
     */
    void onGap(Gap gap);

    /**
     * Called when the operator's check for lost messages between groups was incomplete, because some of the groups have
     * been deleted.
     */
    void onGoneGroups();

    void beforeRelease(String group);

    /** Called before the operator drops a topic's events from {@code first} to {@code last}, inclusive. */
    void beforeDrop(String group, String topic, EffectId first, EffectId last);
}
