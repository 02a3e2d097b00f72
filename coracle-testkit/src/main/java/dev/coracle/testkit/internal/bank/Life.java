package dev.coracle.testkit.internal.bank;

import dev.coracle.effects.LastEvent;
import dev.coracle.testkit.internal.operations.Change;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One incarnation of a group, which has its own cluster ID. An incarnation begins when the group is created, restored
 * or recovered, and ends at the next restore or recovery, or at deletion. Guarded by its {@link Ledger}.
 */
final class Life {
    final String name;
    final Change origin;

    /** The storage key of the first replica of this incarnation that started. */
    final long key;

    /**
     * The required prefix of the group's journal: the lines that it certainly inherited, followed by all lines that its
     * replicas have booked since.
     */
    final List<Booking> journal = new ArrayList<>();

    /**
     * Identifies the point in time that the group's state comes from. Groups with equal values must agree on the
     * messages between them.
     */
    int moment;

    /**
     * Whether the group must not publish events until the operator releases it. A restored copy of another group must
     * also hold back its timers and messages.
     */
    boolean isHeld;

    /**
     * Whether the cluster was restored without this group, although the operator had not discarded the group when the
     * backup finished.
     */
    boolean isLeftBehind;

    boolean isDeleted;

    /** The previous incarnation with this name, or null if the name was unused. */
    @Nullable
    Life predecessor;

    /**
     * The last event as reported by the restore or recovery that began this incarnation, or null if none was reported.
     */
    @Nullable
    LastEvent lastEvent;

    Life(String name, Change origin, long key) {
        this.name = name;
        this.origin = origin;
        this.key = key;
    }

    boolean isCopy() {
        return origin instanceof Change.Restore restore && !restore.source().equals(name);
    }

    @Override
    public String toString() {
        return name + " (" + origin.getClass().getSimpleName() + " with key " + key + ")";
    }
}
