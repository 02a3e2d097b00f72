package dev.coracle.store.internal.member;

import dev.coracle.node.Clock;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.internal.model.LeaseState;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreState;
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
     * The interval at which the leader records in the Raft log how much of a long lease's TTL has elapsed. A restart
     * loses only the unrecorded time, and so extends a lease by at most this interval.
     */
    private static final long STEP_MILLIS = TimeUnit.MINUTES.toMillis(5);

    /**
     * The grace period after an election, during which the new leader does not expire any lease. It gives the lease
     * holders time to find the new leader. For a lease with a shorter TTL, the grace period is that TTL.
     */
    private static final long GRACE_MILLIS = TimeUnit.SECONDS.toMillis(5);

    /**
     * The maximum number of grace periods that can delay the expiry of a lease that is not renewed. Each new leader
     * starts a grace period, so without this limit frequent leader changes could keep a lease alive forever.
     */
    private static final int MAX_GRACE_PERIODS = 3;

    static final int MAX_BATCH = 1000;

    /**
     * The priority of a lease when several leases are due to expire, from highest to lowest. Leases that locks use come
     * first, so that the expiry of many ordinary keys does not delay the release of a lock.
     */
    private enum Rank {
        /** The priority of a lease that a client has used to hold a lock or to wait for one. */
        HOLDER,
        GRANTED,
        /** The priority of a lease that a put with a TTL has created implicitly for one key. */
        ENTRY
    }

    /**
     * The expiry timer of one lease. {@code notedNanos} and {@code dueNanos} are relative to {@link #originNanos}, so
     * that they can be compared directly without overflow.
     */
    private record Note(
            long id, long stamp, long ttlMillis, long notedNanos, long dueNanos, long earlierGraceNanos, Rank rank) {}

    private final Clock clock;
    private final long originNanos;
    private final Map<Long, Note> notes = new HashMap<>();

    /** The lease timers in {@link #notes}, grouped by expiry priority. Each set is ordered by due time. */
    private final Map<Rank, NavigableSet<Note>> byDue = new EnumMap<>(Rank.class);

    /**
     * The total time spent in grace periods, as observed by this member. A grace period is the time after an election
     * during which the new leader does not expire leases.
     */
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
    void note(StoreState state, List<Long> ids, List<Event> events) {
        for (int i = 0; i < ids.size(); i++) {
            note(ids.get(i), state.leases().get(ids.get(i)));
        }
        for (int i = 0; i < events.size(); i++) {
            KeyValue entry = events.get(i).entry();
            if (entry.lease() != 0 && LockAndMapKeyNaming.isQueueKey(entry.key(), entry.lease())) {
                prefer(entry.lease());
            }
        }
    }

    /** Restarts the timers of all leases after a snapshot was restored. */
    synchronized void restart(StoreState state) {
        notes.clear();
        byDue.values().forEach(NavigableSet::clear);
        state.leases().forEach((id, lease) -> {
            note(id, lease);
            if (lease.keys().stream().anyMatch(key -> LockAndMapKeyNaming.isQueueKey(key, id))) {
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

    /**
     * Gives a lease the highest expiry priority, so that it is expired before other leases that are due at the same
     * time. Used for the leases of clients that hold a lock or wait for one.
     */
    synchronized void prefer(long id) {
        Note old = notes.get(id);
        if (old != null && old.rank != Rank.HOLDER) {
            // Add the new timer before removing the old one, so that the lease still has a timer if an OutOfMemoryError
            // occurs in between.
            add(new Note(
                    id, old.stamp, old.ttlMillis, old.notedNanos, old.dueNanos, old.earlierGraceNanos, Rank.HOLDER));
            ranked(old.rank).remove(old);
        }
    }

    private void add(Note note) {
        // Box the ID first, so that boxing cannot run out of memory between the updates of the two collections.
        Long id = note.id;
        ranked(note.rank).add(note);
        notes.put(id, note);
    }

    private NavigableSet<Note> ranked(Rank rank) {
        return Objects.requireNonNull(byDue.get(rank));
    }

    /**
     * Called periodically to detect a change of leader, and to add up the time spent in the grace periods that follow
     * elections.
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
     * Returns up to {@code MAX_BATCH} leases whose timers are due, each with the time that has elapsed on its timer.
     * Omits leases that are still in the grace period that follows an election. {@code ledNanos} is how long this
     * member has been the leader.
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
