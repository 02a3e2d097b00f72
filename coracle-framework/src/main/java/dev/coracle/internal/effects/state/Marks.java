package dev.coracle.internal.effects.state;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;

/**
 * The marks at which the groups of a host's backup are cut. Messages and acknowledgements carry their sender's mark, and raise that of
 * their receiver before they count. So a log that ends before a mark has nothing that another group did after that mark. Not
 * thread-safe.
 */
final class Marks {
    /** Enough for all backups that a host sends at once. */
    private static final int KEPT_RAISES = 32;

    private record Raise(long from, long to, long index) {}

    /** The last raises that this member has applied itself. They are no replicated state. */
    private final Deque<Raise> raises = new ArrayDeque<>();

    private long current;

    Marks(long current) {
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

    /** The index of the last entry before a mark; empty if this member has not seen it being reached. */
    OptionalLong lastIndexBefore(long mark) {
        return raises.stream()
                .filter(raise -> raise.from < mark && mark <= raise.to)
                .mapToLong(raise -> raise.index - 1)
                .findFirst();
    }
}
