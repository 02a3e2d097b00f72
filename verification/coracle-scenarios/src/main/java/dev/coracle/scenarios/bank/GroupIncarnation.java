package dev.coracle.scenarios.bank;

import dev.coracle.effects.LastEvent;
import dev.coracle.scenarios.operations.GroupLifecycleChange;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One incarnation of a group, which has its own cluster ID. An incarnation begins when the group is created, restored
 * or recovered, and ends at the next restore or recovery, or at deletion. Guarded by its {@link AccountHistoryTracker}.
 */
final class GroupIncarnation {
    final String name;
    final GroupLifecycleChange origin;

    /**
     * The storage key of the first replica that started in this incarnation. A storage key identifies a replica's files
     * on its host.
     */
    final long key;

    /**
     * The expected prefix of the group's list of bookings. It consists of the bookings known to be inherited from a
     * backup or a recovery, followed by all bookings that the replicas have made since.
     */
    final List<Booking> journal = new ArrayList<>();

    /**
     * Identifies the timeline to which this group's state belongs. A restore or recovery assigns a new number. Two
     * groups with the same number must agree on which messages they have exchanged.
     */
    int moment;

    /**
     * Whether the group must not publish events until the operator resumes publishing. For a group that was restored as
     * a copy of another group, this also covers timers and messages.
     */
    boolean isHeld;

    /**
     * Whether this group is missing after a restore, although it still existed when the backup finished. False if the
     * operator had already discarded the group by then.
     */
    boolean isLeftBehind;

    boolean isDeleted;

    /** The previous incarnation of the group with this name, or null if no group had the name before. */
    @Nullable
    GroupIncarnation predecessor;

    /**
     * The last event that survived the restore or recovery that began this incarnation, as reported by Coracle. Null if
     * none was reported.
     */
    @Nullable
    LastEvent lastEvent;

    GroupIncarnation(String name, GroupLifecycleChange origin, long key) {
        this.name = name;
        this.origin = origin;
        this.key = key;
    }

    boolean isCopy() {
        return origin instanceof GroupLifecycleChange.Restore restore
                && !restore.source().equals(name);
    }

    @Override
    public String toString() {
        return name + " (" + origin.getClass().getSimpleName() + " with key " + key + ")";
    }
}
