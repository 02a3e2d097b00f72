package dev.coracle.scenarios.operations;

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
public interface AdminOperationListener {
    /**
     * Called before the operator creates, deletes, restores or recovers a group. From now on this change may take
     * effect, possibly more than once. Each group has at most one change in progress.
     */
    void beforeChange(String group, GroupLifecycleChange change);

    /** Called when the change to a group has finished. */
    void afterChange(String group);

    /**
     * Called when a group has been deleted. {@code dropped} describes the pending effects that were lost, or is null if
     * there were none.
     */
    void onDeleted(String group, @Nullable EffectsStatus dropped);

    /**
     * Called when a group has been deleted, but it is unknown which of its effects were lost. Either the deletion could
     * not determine that, or its response was lost.
     */
    void onDeletedInDoubt(String group);

    /**
     * Called when a restore or recovery of a group reports the ID of the group's last surviving event. This call
     * precedes {@link #afterChange}.
     */
    void onLastEvent(LastEvent last);

    /**
     * Called before the operator deploys a deliberately faulty application release. No group is created, deleted,
     * restored or recovered until {@link #afterTrial} has been called.
     */
    void beforeTrial();

    /**
     * Called after the faulty release has been rolled back. {@code warned} names the groups that warned of a mismatch:
     * the effects that they computed differed from those recorded in their logs.
     */
    void afterTrial(Set<String> warned);

    void onTimers(String group, List<PendingTimer> timers);

    void beforeBackup(BackupAttempt backup);

    /** Called after a backup has succeeded. Not called if the backup failed. */
    void afterBackup(BackupAttempt backup);

    /** Called when all hosts have been wiped, before a new cluster is restored from {@code backup}. */
    void onClusterLost(BackupAttempt backup);

    /**
     * Called when the cluster reports that two groups disagree on which messages were delivered between them. Neither
     * group is being created, deleted, restored or recovered.
     */
    void onGap(Gap gap);

    /** Called when the operator could not check all groups for lost messages, because some groups have been deleted. */
    void onGoneGroups();

    void beforeRelease(String group);

    /** Called before the operator drops a topic's events from {@code first} to {@code last}, inclusive. */
    void beforeDrop(String group, String topic, EffectId first, EffectId last);
}
