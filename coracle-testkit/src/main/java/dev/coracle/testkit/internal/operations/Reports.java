package dev.coracle.testkit.internal.operations;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Gap;
import dev.coracle.effects.LastEvent;
import dev.coracle.effects.PendingTimer;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Hears what the operator does, and what the hosts say is lost. Called by several threads. */
public interface Reports {
    /** A change may take effect from now on, even repeatedly. One name has one change at a time. */
    void beforeChange(String group, Change change);

    /** The change has ended. */
    void afterChange(String group);

    /** A group is deleted. The status is its last, or null if it had nothing pending */
    void onDeleted(String group, @Nullable EffectsStatus dropped);

    /** A group is deleted, and the deletion has said that it cannot tell what it dropped, or its answer was lost. */
    void onDeletedInDoubt(String group);

    /** A restore or a recovery has told this, before its change has ended. */
    void onLastEvent(LastEvent last);

    /** A release with a mistake is about to start. No group has a change until {@link #afterTrial}. */
    void beforeTrial();

    /** The release is taken back. These groups have warned of other effects than their logs record */
    void afterTrial(Set<String> warned);

    void onTimers(String group, List<PendingTimer> timers);

    void beforeBackup(Backup backup);

    /** Called only if the backup has succeeded. */
    void afterBackup(Backup backup);

    /** All hosts are gone, and a new cluster will get all groups of a backup. */
    void onClusterLost(Backup backup);

    /** The status has named two groups that disagree about their messages. Neither has a change under way. */
    void onGap(Gap gap);

    /** The search for gaps has said that it cannot compare with groups that are gone. */
    void onGoneGroups();

    void beforeRelease(String group);

    /** The events from one id up to and including another may be dropped. */
    void beforeDrop(String group, String topic, EffectId first, EffectId last);
}
