package dev.coracle.effects;

import java.time.Instant;

/** A timer that has neither fired nor been cancelled. */
public final class PendingTimer {
    private final String name;
    private final Instant time;
    private final EffectId id;

    /** Coracle creates these; tests may too. */
    public PendingTimer(String name, Instant time, EffectId id) {
        this.name = name;
        this.time = time;
        this.id = id;
    }

    /** The name under which it was scheduled, shortened to 800 characters. */
    public String name() {
        return name;
    }

    /** When it is due. */
    public Instant time() {
        return time;
    }

    /** Names the entry that has scheduled it. */
    public EffectId id() {
        return id;
    }

    @Override
    public String toString() {
        return time + " " + name + " (entry " + id.index() + ")";
    }
}
