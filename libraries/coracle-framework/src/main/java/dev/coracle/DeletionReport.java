package dev.coracle;

import dev.coracle.effects.EffectsStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Reports the undelivered events, undelivered messages and pending timers that were discarded when a Raft group or a
 * set of shards was deleted.
 */
public final class DeletionReport {
    private final boolean existed;
    private final Map<String, EffectsStatus> dropped;
    private final Map<String, String> problems;

    /** Creates a report. Applications need this constructor only in tests. */
    public DeletionReport(boolean existed, Map<String, EffectsStatus> dropped, Map<String, String> problems) {
        this.existed = existed;
        this.dropped = Collections.unmodifiableMap(new TreeMap<>(dropped));
        this.problems = Collections.unmodifiableMap(new TreeMap<>(problems));
    }

    /** Returns true if the group or set of shards existed before the deletion. */
    public boolean existed() {
        return existed;
    }

    /**
     * Returns the last status of each deleted group that still had pending events, messages or timers, keyed by group
     * name. An event or message that is listed as pending may nevertheless have been delivered before the deletion.
     */
    public Map<String, EffectsStatus> dropped() {
        return dropped;
    }

    /**
     * Returns the deleted groups that may have lost more events, messages or timers than {@link #dropped} lists. Each
     * group's name is mapped to the reason for the doubt. There are two possible reasons: the group did not respond, or
     * it was deleted while other groups were still returning messages that they had rejected.
     */
    public Map<String, String> problems() {
        return problems;
    }

    /**
     * Returns the names of the deleted groups that may have lost more events, messages or timers than this report
     * lists. These names are the keys of {@link #problems}.
     */
    public List<String> unanswered() {
        return List.copyOf(problems.keySet());
    }

    /**
     * Returns a human-readable description of the discarded events, messages and timers, as a list of lines. The list
     * is empty if nothing was discarded.
     */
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
            if (status.tasks() > 0) {
                lines.add(group + ": dropped tasks: " + status.tasks());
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
        return existed ? "deleted " + lines() : "the group did not exist";
    }
}
