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

    /**
     * The key that identifies a replica's files on its host, for the first replica that started in this incarnation of
     * the group.
     */
    final long key;

    /**
     * The bookings with which the group's own list of bookings must begin. First come those that this incarnation is
     * known to have inherited from a backup or a recovery. They are followed by all bookings that its replicas have
     * made since.
     */
    final List<Booking> journal = new ArrayList<>();

    /**
     * A number that identifies the point in the cluster's history that this group's state reflects. A restore or
     * recovery assigns a new number. Two groups with the same number must agree on which messages they have exchanged.
     */
    int moment;

    /**
     * Whether the group's publishing of events is suspended until the operator resumes it. If the group was restored as
     * a copy of another group, its timers and messages are suspended too.
     */
    boolean isHeld;

    /**
     * Whether this group is missing from the restored cluster although it still existed when the backup finished. A
     * group that the operator had discarded by then does not count.
     */
    boolean isLeftBehind;

    boolean isDeleted;

    /** The previous incarnation with this name, or null if the name was unused. */
    @Nullable
    Life predecessor;

    /**
     * The last surviving event that Coracle reported when it restored or recovered the group into this incarnation, or
     * null if it reported none.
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
