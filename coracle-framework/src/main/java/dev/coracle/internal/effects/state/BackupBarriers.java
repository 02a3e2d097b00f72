package dev.coracle.internal.effects.state;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;

/**
 * A group's backup mark: a logical barrier at which the groups of a consistent backup are cut. Messages and
 * acknowledgements carry their sender's mark, and raise their receiver's mark before they take effect. A log that ends
 * before a mark therefore contains nothing that another group did after that mark. Not thread-safe.
 */
final class BackupBarriers {
    /** The number of mark increases to remember, which is enough for all backups that a host sends concurrently. */
    private static final int KEPT_RAISES = 32;

    private record Raise(long from, long to, long index) {}

    /** The most recent mark increases that this member has applied itself. Not replicated. */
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
     * Returns the index of the last entry before the given mark was reached, or empty if this member has not applied
     * that increase.
     */
    OptionalLong lastIndexBefore(long mark) {
        return raises.stream()
                .filter(raise -> raise.from < mark && mark <= raise.to)
                .mapToLong(raise -> raise.index - 1)
                .findFirst();
    }
}
