package dev.coracle.internal.state.effects;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;

/**
 * Determines where a group's log must be cut off for a backup that is consistent across several groups. Not
 * thread-safe.
 *
 * <p>Each such backup has a number, called its mark. Each group tracks the highest mark that it has seen. A backup
 * includes a group's log entries before the one that raised the group to the backup's mark.
 *
 * <p>Messages and acknowledgements carry their sender's mark, and raise the receiver's mark before they take effect. So
 * if a backup includes the receipt of a message, it also includes the sending of that message.
 */
final class BackupCutoffCalculator {
    /**
     * The number of recent backups whose end position in the log is remembered. It is at least the number of backups
     * that a host can send concurrently.
     */
    private static final int KEPT_RAISES = 32;

    private record Raise(long from, long to, long index) {}

    /**
     * For each recent multi-group backup, the index of the log entry through which this group learned of that backup's
     * number. The backup ends just before that entry. Not replicated.
     */
    private final Deque<Raise> raises = new ArrayDeque<>();

    private long current;

    BackupCutoffCalculator(long current) {
        this.current = current;
    }

    long current() {
        return current;
    }

    void raise(long mark, long index) {
        if (mark > current) {
            if (raises.size() == KEPT_RAISES) {
                raises.removeFirst();
            }
            raises.addLast(new Raise(current, mark, index));
            current = mark;
        }
    }

    /**
     * Returns the index of the last log entry that belongs in the backup with the number {@code mark}. That is the
     * entry just before the one that raised the group's backup number to at least {@code mark}. Returns empty if this
     * member has no record of such an entry.
     */
    OptionalLong lastIndexBefore(long mark) {
        return raises.stream()
                .filter(raise -> raise.from < mark && mark <= raise.to)
                .mapToLong(raise -> raise.index - 1)
                .findFirst();
    }
}
