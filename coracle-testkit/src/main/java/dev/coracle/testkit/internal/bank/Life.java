package dev.coracle.testkit.internal.bank;

import dev.coracle.effects.LastEvent;
import dev.coracle.testkit.internal.operations.Change;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A group under one cluster id: from its creation, restore or recovery until the next, or until its deletion. Guarded by its {@link Ledger}. */
final class Life {
    final String name;
    final Change origin;

    /** The key of the first replica that has started. */
    final long key;

    /** What its journal must begin with: what it has inherited for certain, and all that a replica has shown since. */
    final List<Booking> journal = new ArrayList<>();

    /** Groups with the same moment must agree about their messages. */
    int moment;

    /** Whether its events must wait. In a copy, so must its timers and messages. */
    boolean isHeld;

    /** Whether a new cluster has begun without it, although the operator had not given it up by the end of that backup. */
    boolean isLeftBehind;

    boolean isDeleted;

    /** Null if its name was free. */
    @Nullable
    Life predecessor;

    /** Null unless its restore or recovery has told one. */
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
