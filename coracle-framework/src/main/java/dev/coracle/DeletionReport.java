package dev.coracle;

import dev.coracle.effects.EffectsStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** What the deletion of a group or a set of shards has dropped beside its state. */
public final class DeletionReport {
    private final boolean existed;
    private final Map<String, EffectsStatus> dropped;
    private final Map<String, String> problems;

    /** Coracle creates these; tests may too. */
    public DeletionReport(boolean existed, Map<String, EffectsStatus> dropped, Map<String, String> problems) {
        this.existed = existed;
        this.dropped = Collections.unmodifiableMap(new TreeMap<>(dropped));
        this.problems = Collections.unmodifiableMap(new TreeMap<>(problems));
    }

    /** Whether there was such a group or set. */
    public boolean existed() {
        return existed;
    }

    /** The last status of each group that still had events, messages or timers. Some of its events and messages may have arrived. */
    public Map<String, EffectsStatus> dropped() {
        return dropped;
    }

    /** The groups that may have lost more, each with the reason: it did not answer, or refused messages were on their way back to it. */
    public Map<String, String> problems() {
        return problems;
    }

    /** The groups that have {@link #problems}. */
    public List<String> unanswered() {
        return List.copyOf(problems.keySet());
    }

    /** One sentence for each loss; empty if no effect was dropped. */
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        dropped.forEach((group, status) -> {
            for (EffectsStatus.Backlog backlog : status.backlogs()) {
                lines.add(group + ": dropped "
                        + (backlog.kind() == EffectsStatus.Kind.EVENTS ? "events of " : "messages to ") + backlog.name()
                        + ": " + backlog.count() + ", from " + backlog.oldest() + " to " + backlog.newest()
                        + (backlog.problem().isEmpty() ? "" : "; " + backlog.problem()));
            }
            if (status.waitingMessages() > 0) {
                lines.add(group + ": dropped received messages that had not run: " + status.waitingMessages());
            }
            if (status.parked() > 0) {
                lines.add(group + ": dropped parked timers and messages: " + status.parked());
            }
            if (status.timers() > 0) {
                lines.add(group + ": dropped timers: " + status.timers());
            }
        });
        problems.forEach((group, reason) -> lines.add(group + ": effects may have been dropped: " + reason));
        return lines;
    }

    @Override
    public String toString() {
        return existed ? "deleted " + lines() : "there was no such group";
    }
}
