package dev.coracle.scenarios.store;

import com.google.protobuf.ByteString;
import dev.coracle.store.Hold;
import dev.coracle.store.KeyValue;
import dev.coracle.store.internal.model.Keyspace;
import dev.coracle.store.internal.model.LeaseState;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreState;
import dev.coracle.testkit.Invariant;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that the store's distributed locks give mutual exclusion. This class tracks each acquisition of a lock (a
 * {@link Hold}) for as long as the store contains the key that represents the acquisition. For each lock, this class
 * also simulates a resource that the lock protects. The resource refuses a write whose fencing token is lower than the
 * token of an earlier write.
 */
final class MutualExclusionChecker {
    /**
     * One acquisition of a lock by an application thread.
     *
     * @param floor the highest fencing token that had been used with this lock when the thread began to acquire it
     */
    record AcquiredHold(SimulatedClientThread user, String lock, Hold hold, long floor) {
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

    /**
     * The latest grant or renewal of a lease.
     *
     * @param index the log index of the command that granted or renewed the lease
     * @param appliedNanos the time at which {@code MutualExclusionChecker} first saw that this command had been applied
     */
    private record Renewal(long index, long appliedNanos) {}

    /**
     * The earliest time at which the cluster is allowed to expire a lease.
     *
     * @param index the log index of the renewal from which the time was computed
     * @param nanos the earliest allowed time of expiry
     */
    private record End(long index, long nanos) {}

    private final SimulatedClientContext context;

    /**
     * Whether to check that each lock has at most one holder at a time. False if the simulated run injects faults that
     * are allowed to break this rule: clock jumps, and clients that delete each other's lock keys.
     */
    private final boolean exclusive;

    private final Map<ByteString, AcquiredHold> byKey = new LinkedHashMap<>();

    /** For each lock, the holder that last wrote successfully to the simulated resource that the lock protects. */
    private final Map<String, AcquiredHold> lastWriters = new HashMap<>();

    /**
     * The store keys that were written since the cluster was created or last restored from a backup. If a lock holder's
     * key is missing here, the holder acquired the lock before the restore. Mutual exclusion is not checked for such a
     * holder, but its fencing token is.
     */
    private final Set<ByteString> ownKeys = new HashSet<>();

    private final Map<Long, Renewal> renewals = new HashMap<>();

    /**
     * Maps the id of each lease that was ever renewed to the earliest time at which the cluster may expire the lease.
     */
    private final Map<Long, End> earliestEnds = new HashMap<>();

    private long highestToken;
    private boolean calendarWentBack;

    MutualExclusionChecker(SimulatedClientContext context, boolean exclusive) {
        this.context = context;
        this.exclusive = exclusive;
    }

    /** Returns the highest fencing token that any holder of this lock has used for a write, or 0 if there is none. */
    long floor(String lock) {
        AcquiredHold last = lastWriters.get(lock);
        return last == null ? 0 : last.hold.token();
    }

    void onAcquired(AcquiredHold held) {
        for (AcquiredHold other : track(held)) {
            context.violated(Invariant.ONE_VALID_HOLD, held + " and " + other + " are both valid");
        }
        write(held);
    }

    /**
     * Registers a newly acquired lock, so that later checks compare it with its key and its lease in the store. Returns
     * the other acquisitions of the same lock or semaphore that are valid right now. Acquisitions that an injected
     * fault has exempted from the checks are omitted.
     */
    List<AcquiredHold> track(AcquiredHold held) {
        context.note(held + " is acquired");
        highestToken = Math.max(highestToken, held.hold.token());
        boolean exists = held.user.journal.keys().get(held.key()) != null;
        List<AcquiredHold> others = List.of();
        if (isExclusive(held) && held.isValid()) {
            if (!exists) {
                context.violated(Invariant.ONE_VALID_HOLD, held + " is valid, and has no key");
            }
            others = byKey.values().stream()
                    .filter(other -> other.lock.equals(held.lock) && isExclusive(other) && other.isValid())
                    .toList();
        }
        if (exists) {
            byKey.put(held.key(), held);
        }
        return others;
    }

    /**
     * Returns whether fencing tokens are allowed to have decreased. That happens if a cluster is restored while the
     * wall clock, from which it derives its first token, is behind.
     */
    boolean hasCalendarGoneBack() {
        return calendarWentBack;
    }

    boolean isExclusive(AcquiredHold held) {
        return exclusive && ownKeys.contains(held.key());
    }

    /**
     * Simulates a write by the lock holder {@code held} to the resource that the lock protects. Reports a violation if
     * the write shows that a later holder of the lock did not get a higher fencing token than an earlier holder.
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
     * Called when a key is deleted from the store. If the key represented an acquired lock, checks that the holder
     * already considers the lock lost. The holder must know by now, because the next waiter may get the lock at once.
     */
    void onDeleted(ByteString key) {
        AcquiredHold held = byKey.remove(key);
        if (held != null && isExclusive(held) && held.isValid()) {
            context.violated(Invariant.ONE_VALID_HOLD, held + " is still valid when its key is deleted");
        }
    }

    /**
     * Checks that each lock holder considers its lock lost as soon as the lock's lease could have expired. This is
     * required even if the cluster has not revoked the lease yet.
     */
    void checkLeases(StoreState state, Duration ttl) {
        for (AcquiredHold held : byKey.values()) {
            KeyValue entry = isExclusive(held) ? state.keys().get(held.key()) : null;
            if (entry == null) {
                continue;
            }
            Renewal seen = new Renewal(state.lease(entry.lease()).stamp(), context.nowNanos());
            Renewal last = renewals.merge(entry.lease(), seen, (old, next) -> next.index > old.index ? next : old);
            if (seen.appliedNanos > last.appliedNanos + StoreClientWorkload.Rules.shortestNanos(ttl)
                    && held.isValid()) {
                context.violated(Invariant.ONE_VALID_HOLD, held + " is still valid when its lease may end");
            }
        }
    }

    /**
     * Checks that the cluster never expires a lease early: a full TTL must have passed since the lease was last
     * renewed. The check covers all renewed leases, including those that no lock uses.
     */
    void checkExpiry(Request command, StoreState state) {
        Map<Long, LeaseState> leases = state.leases();
        if (command instanceof Request.Renew renew && leases.containsKey(renew.id())) {
            LeaseState lease = state.lease(renew.id());
            long endNanos =
                    context.nowNanos() + StoreClientWorkload.Rules.shortestNanos(Duration.ofMillis(lease.ttlMillis()));
            // Ignore this renewal unless its log index is higher than that of the last one recorded. A restored cluster
            // applies old renewals again, and those must not postpone the recorded expiry time.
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
     * Records that the cluster was restored to an older state at the wall-clock time {@code calendarMillis}. A restored
     * cluster derives its first fencing token from the wall clock. If that token is not above the highest earlier
     * token, tokens may legitimately decrease, and this class stops checking that they rise.
     */
    void onNewCluster(long calendarMillis) {
        ownKeys.clear();
        calendarWentBack |= calendarMillis * 1000 <= highestToken;
    }

    /** Returns the keys of the locks that dead processes acquired and that the store has not deleted yet. */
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
