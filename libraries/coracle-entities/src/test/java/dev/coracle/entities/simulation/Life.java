package dev.coracle.entities.simulation;

import dev.coracle.internal.foundation.world.World;
import dev.coracle.scenarios.operations.GroupLifecycleChange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A shard under one cluster id: from its creation, restore or recovery until the next. Guarded by the {@link Audit}. */
final class Life {
    final String name;
    final GroupLifecycleChange origin;
    final long key;

    /** By the indexes of the entries. */
    final TreeMap<Long, Past> pasts = new TreeMap<>();

    final Map<Long, Long> digests = new HashMap<>();

    /** What it has for certain. */
    Past inherited;

    /** Shards of one moment must agree about their messages. Null if nothing was lost since the last audit. */
    Object moment;

    boolean isHeldCopy;

    /** Whether it was restored or recovered, and no operator has released it since. */
    boolean awaitsRelease;

    boolean hasEnded;

    /** No earlier entry was decided in this life. */
    long firstOwnIndex = Long.MAX_VALUE;

    /** Whether the leader's last turn saw a pause. */
    volatile boolean hasPause;

    volatile List<String> leftovers = List.of();

    Life(World.Replica replica, GroupLifecycleChange origin, Past empty) {
        name = replica.group();
        key = replica.key();
        this.origin = origin;
        inherited = empty;
        pasts.put(0L, empty);
    }

    boolean isCopy() {
        return !Account.SHARDS.contains(name);
    }

    Past applied() {
        return pasts.lastEntry().getValue();
    }

    /** What it has up to an entry, even while it still replays its log. */
    Past upTo(long index) {
        Past known = pasts.floorEntry(index).getValue();
        return known.length < inherited.length ? inherited : known;
    }

    Past latest() {
        return upTo(Long.MAX_VALUE);
    }

    @Override
    public String toString() {
        return name + " (" + origin.getClass().getSimpleName() + " with key " + key + ")";
    }
}
