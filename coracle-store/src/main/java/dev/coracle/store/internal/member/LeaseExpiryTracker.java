package dev.coracle.store.internal.member;

import dev.coracle.node.Clock;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.internal.model.LeaseState;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreState;
import dev.coracle.store.internal.model.StructureKeyNaming;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks when leases are due to expire. Each lease is timed from the moment at which this member applied the lease's
 * last command. The holder sent that command earlier, so the lease never expires sooner than the holder expects. None
 * of this state is replicated. Thread-safe.
 */
final class LeaseExpiryTracker {
    /**
     * The interval at which elapsed time is recorded in the log for long leases, so that a restart extends them by at
     * most this much.
     */
    private static final long STEP_MILLIS = TimeUnit.MINUTES.toMillis(5);

    /**
     * The grace period in which a new leader expires no leases, so that holders can find it. A shorter TTL shortens the
     * period.
     */
    private static final long GRACE_MILLIS = TimeUnit.SECONDS.toMillis(5);

    /**
     * The number of grace periods that a lease gets without a renewal. Otherwise frequent leader changes would keep it
     * alive forever.
     */
    private static final int MAX_GRACE_PERIODS = 3;

    static final int MAX_BATCH = 1000;

    /**
     * The order in which leases expire if several are due. Leases of locks come first, so that a mass expiry of keys
     * with a TTL does not delay the release of locks.
     */
    private enum Rank {
        /** The lease has had a key in a lock's queue. */
        HOLDER,
        GRANTED,
        /** The lease was created by a put with a TTL. */
        ENTRY
    }

    /**
     * The timer of one lease. Its times are relative to {@link #originNanos}, so that they can be compared without
     * overflow.
     */
    private record Note(
            long id, long stamp, long ttlMillis, long notedNanos, long dueNanos, long earlierGraceNanos, Rank rank) {}

    private final Clock clock;
    private final long originNanos;
    private final Map<Long, Note> notes = new HashMap<>();

    /** The {@link #notes} of each rank, ordered by due time. */
    private final Map<Rank, NavigableSet<Note>> byDue = new EnumMap<>(Rank.class);

    /** The last revision whose events were examined. Used only on the applier thread. */
    private long seenRevision;

    /** The total time during which this member has seen a leader in its grace period. */
    private long graceNanos;

    /** The term of the leader at the last {@link #tick}, or 0 if none was known. */
    private long leaderTerm;

    private long leaderSinceNanos;
    private long lastTickNanos;

    LeaseExpiryTracker(Clock clock) {
        this.clock = clock;
        originNanos = clock.nanoTime();
        for (Rank rank : Rank.values()) {
            byDue.put(
                    rank, new TreeSet<>(Comparator.comparingLong(Note::dueNanos).thenComparingLong(Note::id)));
        }
    }

    /**
     * Updates the timers of the given leases after a command has changed them. If the command added a key to a lock's
     * queue, that key's lease is given priority for expiry.
     */
    void note(StoreState state, List<Long> ids) {
        ids.forEach(id -> note(id, state.leases().get(id)));
        if (state.revision() != seenRevision) {
            seenRevision = state.revision();
            for (Event event : state.history().eventsAt(seenRevision)) {
                KeyValue entry = event.entry();
                if (entry.lease() != 0 && StructureKeyNaming.isQueueKey(entry.key(), entry.lease())) {
                    prefer(entry.lease());
                }
            }
        }
    }

    /** Restarts the timers of all leases after a snapshot was restored. */
    synchronized void restart(StoreState state) {
        notes.clear();
        byDue.values().forEach(NavigableSet::clear);
        state.leases().forEach((id, lease) -> {
            note(id, lease);
            if (lease.keys().stream().anyMatch(key -> StructureKeyNaming.isQueueKey(key, id))) {
                prefer(id);
            }
        });
    }

    private synchronized void note(long id, @Nullable LeaseState lease) {
        Note old = notes.remove(id);
        if (old != null) {
            ranked(old.rank).remove(old);
        }
        if (lease != null) {
            long nowNanos = now();
            long waitNanos = TimeUnit.MILLISECONDS.toNanos(Math.min(lease.leftMillis(), STEP_MILLIS));
            Rank rank = old != null ? old.rank : lease.ownedByKey() ? Rank.ENTRY : Rank.GRANTED;
            add(new Note(id, lease.stamp(), lease.ttlMillis(), nowNanos, nowNanos + waitNanos, graceNanos, rank));
        }
    }

    /** Makes a lease expire before other due leases, because it blocks a lock. */
    synchronized void prefer(long id) {
        Note old = notes.get(id);
        if (old != null && old.rank != Rank.HOLDER) {
            // Add before removing, so that an Error cannot leave the lease without a timer.
            add(new Note(
                    id, old.stamp, old.ttlMillis, old.notedNanos, old.dueNanos, old.earlierGraceNanos, Rank.HOLDER));
            ranked(old.rank).remove(old);
        }
    }

    private void add(Note note) {
        Long id = note.id; // The ID is boxed before any collection is changed, because boxing can run out of memory.
        ranked(note.rank).add(note);
        notes.put(id, note);
    }

    private NavigableSet<Note> ranked(Rank rank) {
        return Objects.requireNonNull(byDue.get(rank));
    }

    /**
     * Tracks leader changes and the time spent in grace periods.
     *
     * @param term the term of the known leader, or 0 if no leader is known
     */
    synchronized void tick(long term) {
        long nowNanos = now();
        if (term != leaderTerm) {
            leaderTerm = term;
            leaderSinceNanos = nowNanos;
        } else if (term != 0 && TimeUnit.NANOSECONDS.toMillis(nowNanos - leaderSinceNanos) <= GRACE_MILLIS) {
            graceNanos += nowNanos - lastTickNanos;
        }
        lastTickNanos = nowNanos;
    }

    /**
     * Returns the next batch of due leases with their elapsed times, for a member that has been the leader for
     * {@code ledNanos}.
     */
    synchronized List<Request.Aging> due(long ledNanos) {
        long nowNanos = now();
        List<Request.Aging> due = new ArrayList<>();
        for (NavigableSet<Note> ranked : byDue.values()) {
            for (Note note : ranked) {
                if (note.dueNanos > nowNanos || due.size() == MAX_BATCH) {
                    break;
                }
                long periodNanos = TimeUnit.MILLISECONDS.toNanos(Math.min(note.ttlMillis, GRACE_MILLIS));
                if (ledNanos >= periodNanos || graceNanos - note.earlierGraceNanos >= MAX_GRACE_PERIODS * periodNanos) {
                    due.add(new Request.Aging(
                            note.id, note.stamp, TimeUnit.NANOSECONDS.toMillis(nowNanos - note.notedNanos)));
                }
            }
        }
        return due;
    }

    /** Returns the remaining time of a lease, by this member's clock. */
    synchronized Duration remaining(LeaseState lease) {
        Note note = notes.get(lease.id());
        long passedMillis = note == null ? lease.leftMillis() : TimeUnit.NANOSECONDS.toMillis(now() - note.notedNanos);
        return Duration.ofMillis(Math.max(0, lease.leftMillis() - passedMillis));
    }

    private long now() {
        return clock.nanoTime() - originNanos;
    }
}
