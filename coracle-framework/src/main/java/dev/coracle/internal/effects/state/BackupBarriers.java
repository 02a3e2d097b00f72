package dev.coracle.internal.effects.state;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;

/**
 * Tracks a group's backup mark, the number that identifies the latest consistent backup of several groups. A backup
 * includes each group's log up to the entry at which the group reached that backup's mark. Messages and
 * acknowledgements carry their sender's mark, and raise their receiver's mark before they take effect. A backup
 * therefore never includes a received message without its sending. Not thread-safe.
 */
final class BackupBarriers {
    /**
     * The number of recent backups for which a member remembers where they end in its log. This is enough for all
     * backups that a host sends concurrently.
     */
    private static final int KEPT_RAISES = 32;

    private record Raise(long from, long to, long index) {}

    /**
     * The most recent increases of the backup number that this member has applied, each with its log index. Not
     * replicated.
     */
    private final Deque<Raise> raises = new ArrayDeque<>();

    private long current;

    BackupBarriers(long current) {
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
     * Returns the index of the last log entry that belongs in the consistent backup with the given number. Returns
     * empty if this member does not remember applying the entry that reached that number.
     */
    OptionalLong lastIndexBefore(long mark) {
        return raises.stream()
                .filter(raise -> raise.from < mark && mark <= raise.to)
                .mapToLong(raise -> raise.index - 1)
                .findFirst();
    }
}
