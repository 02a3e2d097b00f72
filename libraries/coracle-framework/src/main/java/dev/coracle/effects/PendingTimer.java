package dev.coracle.effects;

import java.time.Instant;

/** A timer that has been scheduled and has not yet fired or been canceled. */
public final class PendingTimer {
    private final String name;
    private final Instant time;
    private final EffectId id;

    /** Creates a description of a timer. Applications need this constructor only in tests. */
    public PendingTimer(String name, Instant time, EffectId id) {
        this.name = name;
        this.time = time;
        this.id = id;
    }

    /** Returns the name under which the timer was scheduled, truncated to 800 characters. */
    public String name() {
        return name;
    }

    /** Returns the time at which the timer is due. */
    public Instant time() {
        return time;
    }

    /** Returns an ID that identifies the log entry whose command scheduled the timer. */
    public EffectId id() {
        return id;
    }

    @Override
    public String toString() {
        return time + " " + name + " (entry " + id.index() + ")";
    }
}
