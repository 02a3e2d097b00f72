package dev.coracle.entities.simulation;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** What a rule has done in one attempt, which may be discarded. */
final class Run {
    final long id;
    final Step step;
    final String key;
    final Instant now;
    final Life author;

    /** Repeats its writes on a model, and compares its reads with that. */
    final List<Consumer<Model>> script = new ArrayList<>();

    final List<Mail> mail = new ArrayList<>();

    /** The IDs of the tasks that this run has started. */
    final List<Long> tasks = new ArrayList<>();

    Lineage lineage;

    boolean emits;
    boolean hasSucceeded;

    /** The log index of this run's batch, or 0 until a replica has applied the batch. */
    long index;

    Run(long id, Step step, String key, Instant now, Life author) {
        this.id = id;
        this.step = step;
        this.key = key;
        this.now = now;
        this.author = author;
    }

    @Override
    public String toString() {
        return "run " + id + " of " + step + " on " + key + " in " + author;
    }
}
