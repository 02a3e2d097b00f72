package dev.coracle.store.internal.member;

import dev.coracle.node.Clock;
import dev.coracle.store.internal.model.LeaseState;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * When this member applied each lease's last command, by its own clock. That is later than the holder sent the command, so the
 * time since then has passed for the holder too. None of this is replicated. Thread-safe.
 */
final class LeaseTimer {
    /** Long leases are aged in steps, so that a restart prolongs them by no more than this. */
    private static final long STEP_MILLIS = TimeUnit.MINUTES.toMillis(5);

    /** A new leader leaves holders this long, or their TTL, to find it. */
    private static final long GRACE_MILLIS = TimeUnit.SECONDS.toMillis(5);

    private static final int MAX_BATCH = 1000;

    /** Times count from {@link #originNanos}, so that they can be compared directly. */
    private record Note(long id, long stamp, long ttlMillis, long notedNanos, long dueNanos) {}

    private final Clock clock;
    private final long originNanos;
    private final Map<Long, Note> notes = new HashMap<>();
    private final NavigableSet<Note> byDue =
            new TreeSet<>(Comparator.comparingLong(Note::dueNanos).thenComparingLong(Note::id));

    LeaseTimer(Clock clock) {
        this.clock = clock;
        originNanos = clock.nanoTime();
    }

    /** Notes the leases that a command has stamped or ended. */
    void note(State state, List<Long> ids) {
        ids.forEach(id -> note(id, state.leases().get(id)));
    }

    /** Notes all leases of a restored state. */
    synchronized void restart(State state) {
        notes.clear();
        byDue.clear();
        state.leases().forEach(this::note);
    }

    private synchronized void note(long id, @Nullable LeaseState lease) {
        Note old = notes.remove(id);
        if (old != null) {
            byDue.remove(old);
        }
        if (lease != null) {
            long nowNanos = now();
            long waitNanos = TimeUnit.MILLISECONDS.toNanos(Math.min(lease.leftMillis(), STEP_MILLIS));
            Note note = new Note(id, lease.stamp(), lease.ttlMillis(), nowNanos, nowNanos + waitNanos);
            notes.put(id, note);
            byDue.add(note);
        }
    }

    /** The next leases to age, for a member that has led for so long. */
    synchronized List<Request.Aging> due(long ledNanos) {
        long nowNanos = now();
        List<Request.Aging> due = new ArrayList<>();
        for (Note note : byDue) {
            if (note.dueNanos > nowNanos || due.size() == MAX_BATCH) {
                break;
            }
            if (TimeUnit.NANOSECONDS.toMillis(ledNanos) >= Math.min(note.ttlMillis, GRACE_MILLIS)) {
                due.add(new Request.Aging(
                        note.id, note.stamp, TimeUnit.NANOSECONDS.toMillis(nowNanos - note.notedNanos)));
            }
        }
        return due;
    }

    /** How long a lease still lasts, as far as this member has seen. */
    synchronized Duration remaining(LeaseState lease) {
        Note note = notes.get(lease.id());
        long passedMillis = note == null ? lease.leftMillis() : TimeUnit.NANOSECONDS.toMillis(now() - note.notedNanos);
        return Duration.ofMillis(Math.max(0, lease.leftMillis() - passedMillis));
    }

    private long now() {
        return clock.nanoTime() - originNanos;
    }
}
