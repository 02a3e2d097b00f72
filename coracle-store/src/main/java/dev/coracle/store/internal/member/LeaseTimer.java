package dev.coracle.store.internal.member;

import dev.coracle.node.Clock;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.internal.model.LeaseState;
import dev.coracle.store.internal.model.Names;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.State;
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
 * When this member applied each lease's last command, by its own clock. That is later than the holder sent the command, so the
 * time since then has passed for the holder too. None of this is replicated. Thread-safe.
 */
final class LeaseTimer {
    /** Long leases are aged in steps, so that a restart prolongs them by no more than this. */
    private static final long STEP_MILLIS = TimeUnit.MINUTES.toMillis(5);

    /** A new leader leaves holders this long, or their TTL, to find it. */
    private static final long GRACE_MILLIS = TimeUnit.SECONDS.toMillis(5);

    /** A lease that was not renewed during this many such periods gets no further one, or changing leaders would keep it for ever. */
    private static final int MAX_GRACE_PERIODS = 3;

    static final int MAX_BATCH = 1000;

    /** The order in which leases that are due together end, so that masses of expiring entries keep no lock taken. */
    private enum Rank {
        /** It has had a key in the queue of a lock. */
        HOLDER,
        GRANTED,
        /** A put with a TTL has made it. */
        ENTRY
    }

    /** Times count from {@link #originNanos}, so that they can be compared directly. */
    private record Note(
            long id, long stamp, long ttlMillis, long notedNanos, long dueNanos, long earlierGraceNanos, Rank rank) {}

    private final Clock clock;
    private final long originNanos;
    private final Map<Long, Note> notes = new HashMap<>();

    /** Has each of the {@link #notes} under its rank. */
    private final Map<Rank, NavigableSet<Note>> byDue = new EnumMap<>(Rank.class);

    /** The revision whose events were looked at last. Confined to the applier. */
    private long seenRevision;

    /** How long this member has seen leaders within their grace periods, in all. */
    private long graceNanos;

    /** The term of the leader at the last {@link #tick}, or 0 if none was known. */
    private long leaderTerm;

    private long leaderSinceNanos;
    private long lastTickNanos;

    LeaseTimer(Clock clock) {
        this.clock = clock;
        originNanos = clock.nanoTime();
        for (Rank rank : Rank.values()) {
            byDue.put(
                    rank, new TreeSet<>(Comparator.comparingLong(Note::dueNanos).thenComparingLong(Note::id)));
        }
    }

    /** Notes the leases that a command has stamped or ended, and those with which it has queued for a lock. */
    void note(State state, List<Long> ids) {
        ids.forEach(id -> note(id, state.leases().get(id)));
        if (state.revision() != seenRevision) {
            seenRevision = state.revision();
            for (Event event : state.history().eventsAt(seenRevision)) {
                KeyValue entry = event.entry();
                if (entry.lease() != 0 && Names.isQueueKey(entry.key(), entry.lease())) {
                    prefer(entry.lease());
                }
            }
        }
    }

    /** Notes all leases of a restored state. */
    synchronized void restart(State state) {
        notes.clear();
        byDue.values().forEach(NavigableSet::clear);
        state.leases().forEach((id, lease) -> {
            note(id, lease);
            if (lease.keys().stream().anyMatch(key -> Names.isQueueKey(key, id))) {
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

    /** Lets a lease end before others that are due, because it keeps a lock. */
    synchronized void prefer(long id) {
        Note old = notes.get(id);
        if (old != null && old.rank != Rank.HOLDER) {
            // Added first, so that an Error cannot leave the lease without a timer.
            add(new Note(
                    id, old.stamp, old.ttlMillis, old.notedNanos, old.dueNanos, old.earlierGraceNanos, Rank.HOLDER));
            ranked(old.rank).remove(old);
        }
    }

    private void add(Note note) {
        Long id = note.id; // Boxed before anything changes.
        ranked(note.rank).add(note);
        notes.put(id, note);
    }

    private NavigableSet<Note> ranked(Rank rank) {
        return Objects.requireNonNull(byDue.get(rank));
    }

    /** @param term that of the known leader, or 0 if there is none */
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

    /** The next leases to age, for a member that has led for so long. */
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
