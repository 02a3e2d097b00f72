package dev.coracle.entities.simulation;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/** What one entity should be like. Its timers, tasks and mail include those that were refused or discarded, since that leaves no trace. */
final class Model {
    record Timer(Step step, Instant time) {}

    Account state;
    final TreeMap<String, Long> notes = new TreeMap<>();
    final TreeMap<String, Timer> timers = new TreeMap<>();
    final List<Mail> inbox = new ArrayList<>();

    /** The expected result of each task, by the task's name. */
    final TreeMap<String, Step> tasks = new TreeMap<>();

    Model copy() {
        Model copy = new Model();
        copy.state = state;
        copy.notes.putAll(notes);
        copy.timers.putAll(timers);
        copy.tasks.putAll(tasks);
        copy.inbox.addAll(inbox);
        return copy;
    }

    void delete() {
        state = null;
        notes.clear();
        timers.clear();
        tasks.clear();
    }
}
