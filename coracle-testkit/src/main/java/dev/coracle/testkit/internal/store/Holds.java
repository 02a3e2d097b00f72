package dev.coracle.testkit.internal.store;

import com.google.protobuf.ByteString;
import dev.coracle.store.Hold;
import dev.coracle.store.KeyValue;
import dev.coracle.store.internal.model.Keyspace;
import dev.coracle.store.internal.model.LeaseState;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.State;
import dev.coracle.testkit.Invariant;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tracks each acquisition of a lock (a {@link Hold}) while its key is in the store, and checks mutual exclusion. For
 * each lock it also simulates a protected resource, which refuses a fencing token lower than one that it has seen.
 */
final class Holds {
    /**
     * One acquisition of a lock by an application thread.
     *
     * @param floor the highest fencing token that had been used with this lock when the thread began to acquire it
     */
    record AcquiredHold(User user, String lock, Hold hold, long floor) {
        ByteString key() {
            return hold.guard().span().key();
        }

        boolean isValid() {
            return !user.process.hasEnded() && hold.isValid();
        }

        @Override
        public String toString() {
            return "the " + hold + " of " + user;
        }
    }

    /** A lease's latest grant or renewal: its log index, and the time at which this class first saw it applied. */
    private record Renewal(long index, long appliedNanos) {}

    /** The earliest time at which a lease may expire, and the log index of the renewal that set this time. */
    private record End(long index, long nanos) {}

    private final UserContext context;

    /**
     * Whether mutual exclusion is checked. False in runs in which clocks jump and clients delete each other's lock
     * keys.
     */
    private final boolean exclusive;

    private final Map<ByteString, AcquiredHold> byKey = new LinkedHashMap<>();

    /** For each lock, the holder that last wrote successfully to the simulated resource that the lock protects. */
    private final Map<String, AcquiredHold> lastWriters = new HashMap<>();

    /**
     * The keys written since the cluster was created or last restored. They tell the current cluster's lock holders
     * from those of an earlier cluster. Mutual exclusion is checked only for holders whose keys are in this set.
     * Fencing tokens are checked for all holders.
     */
    private final Set<ByteString> ownKeys = new HashSet<>();

    private final Map<Long, Renewal> renewals = new HashMap<>();

    /** By lease id, the earliest time at which each renewed lease may end. */
    private final Map<Long, End> earliestEnds = new HashMap<>();

    private long highestToken;
    private boolean calendarWentBack;

    Holds(UserContext context, boolean exclusive) {
        this.context = context;
        this.exclusive = exclusive;
    }

    /** Returns the highest fencing token that any holder of this lock has used for a write, or 0 if there is none. */
    long floor(String lock) {
        AcquiredHold last = lastWriters.get(lock);
        return last == null ? 0 : last.hold.token();
    }

    void onAcquired(AcquiredHold held) {
        context.note(held + " is acquired");
        highestToken = Math.max(highestToken, held.hold.token());
        boolean exists = held.user.journal.keys().get(held.key()) != null;
        if (isExclusive(held) && held.isValid()) {
            if (!exists) {
                context.violated(Invariant.ONE_VALID_HOLD, held + " is valid, and has no key");
            }
            byKey.values().stream()
                    .filter(other -> other.lock.equals(held.lock) && isExclusive(other) && other.isValid())
                    .forEach(other ->
                            context.violated(Invariant.ONE_VALID_HOLD, held + " and " + other + " are both valid"));
        }
        if (exists) {
            byKey.put(held.key(), held);
        }
        write(held);
    }

    private boolean isExclusive(AcquiredHold held) {
        return exclusive && ownKeys.contains(held.key());
    }

    /**
     * Simulates a holder's write to the resource that its lock protects, and checks that fencing tokens rise. The
     * resource remembers its last writer. It refuses any other holder whose token is not higher. Such a refusal is
     * correct if {@code held} has lost the lock and the last writer acquired it afterwards. If that cannot be the case,
     * the refusal is a violation.
     */
    void write(AcquiredHold held) {
        AcquiredHold last = lastWriters.get(held.lock);
        if (last == null || last.equals(held) || held.hold.token() > last.hold.token()) {
            lastWriters.put(held.lock, held);
        } else if (!calendarWentBack
                && (held.hold.token() <= held.floor
                        || held.hold.token() == last.hold.token()
                        || (isExclusive(held) && held.isValid()))) {
            context.violated(
                    Invariant.TOKENS_RISE, held + " has no higher token than " + last + ", which came before it");
        }
    }

    void onPut(ByteString key) {
        ownKeys.add(key);
    }

    /**
     * Called when a key is deleted. If it is a lock's key, checks that its holder no longer believes that it has the
     * lock, because the next waiter may get the lock at once.
     */
    void onDeleted(ByteString key) {
        AcquiredHold held = byKey.remove(key);
        if (held != null && isExclusive(held) && held.isValid()) {
            context.violated(Invariant.ONE_VALID_HOLD, held + " is still valid when its key is deleted");
        }
    }

    /**
     * Checks that no holder still believes that it has its lock once its lease could have expired, even if the cluster
     * has not revoked the lease yet.
     */
    void checkLeases(State state, Duration ttl) {
        for (AcquiredHold held : byKey.values()) {
            KeyValue entry = isExclusive(held) ? state.keys().get(held.key()) : null;
            if (entry == null) {
                continue;
            }
            Renewal seen = new Renewal(state.lease(entry.lease()).stamp(), context.nowNanos());
            Renewal last = renewals.merge(entry.lease(), seen, (old, next) -> next.index > old.index ? next : old);
            if (seen.appliedNanos > last.appliedNanos + Users.Rules.shortestNanos(ttl) && held.isValid()) {
                context.violated(Invariant.ONE_VALID_HOLD, held + " is still valid when its lease may end");
            }
        }
    }

    /**
     * Checks that the cluster does not expire a lease until a full TTL after its last renewal, even if no lock uses the
     * lease.
     */
    void checkExpiry(Request command, State state) {
        Map<Long, LeaseState> leases = state.leases();
        if (command instanceof Request.Renew renew && leases.containsKey(renew.id())) {
            LeaseState lease = state.lease(renew.id());
            long endNanos = context.nowNanos() + Users.Rules.shortestNanos(Duration.ofMillis(lease.ttlMillis()));
            // Ignore a renewal that was seen before, as its log index shows. A cluster that was restored to an older
            // state applies old renewals again. Those repeats must not postpone the time at which the lease may expire.
            earliestEnds.merge(
                    renew.id(), new End(lease.stamp(), endNanos), (old, next) -> next.index > old.index ? next : old);
        } else if (command instanceof Request.Age age && exclusive) {
            for (Request.Aging aging : age.leases()) {
                End end = earliestEnds.get(aging.id());
                if (end != null && !leases.containsKey(aging.id()) && context.nowNanos() < end.nanos) {
                    context.violated(
                            Invariant.ONE_VALID_HOLD, "the lease " + Long.toHexString(aging.id()) + " has ended early");
                }
            }
        } else if (command instanceof Request.Revoke revoke) {
            earliestEnds.computeIfPresent(revoke.id(), (id, end) -> new End(end.index, 0));
        }
    }

    /**
     * Records that the cluster was restored to an older state at the wall-clock time {@code calendarMillis}. The
     * restored cluster's fencing tokens start from that time, in microseconds. If an earlier token was already that
     * high, this class stops checking that tokens rise.
     */
    void onNewCluster(long calendarMillis) {
        ownKeys.clear();
        calendarWentBack |= calendarMillis * 1000 <= highestToken;
    }

    /** Returns the lock keys that are still in the store although their holders' processes have ended. */
    List<String> keysOfDead(Keyspace keys) {
        return byKey.values().stream()
                .filter(held -> held.user.process.hasEnded() && keys.get(held.key()) != null)
                .map(held -> held.key().toStringUtf8())
                .toList();
    }

    boolean isHeld(ByteString key) {
        AcquiredHold held = byKey.get(key);
        return held != null && held.isValid();
    }
}
