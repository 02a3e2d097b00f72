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

/** All holds whose keys exist, and a resource for each lock that refuses tokens lower than it has seen. */
final class Holds {
    /**
     * A hold that a call has returned.
     *
     * @param floor the highest token that the resource had seen when the call began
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

    /** A lease's last command, and when it was first seen to be applied. */
    private record Renewal(long index, long appliedNanos) {}

    /** The earliest end of a lease, by the renewal at an index. */
    private record End(long index, long nanos) {}

    private final UserContext context;

    /** Whether clocks keep their rates, and nobody deletes another's key. */
    private final boolean exclusive;

    private final Map<ByteString, AcquiredHold> byKey = new LinkedHashMap<>();

    /** The hold whose write each resource has accepted last. */
    private final Map<String, AcquiredHold> lastWriters = new HashMap<>();

    /** The keys that were put in the present cluster. Holds from before a restore are promised nothing but tokens. */
    private final Set<ByteString> ownKeys = new HashSet<>();

    private final Map<Long, Renewal> renewals = new HashMap<>();

    /** When each lease that was renewed may end at the earliest. */
    private final Map<Long, End> earliestEnds = new HashMap<>();

    private long highestToken;
    private boolean calendarWentBack;

    Holds(UserContext context, boolean exclusive) {
        this.context = context;
        this.exclusive = exclusive;
    }

    /** The highest token that the resource of a lock has seen. */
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

    /** Writes to the resource, whether or not the hold is still valid. Only a hold that was overtaken may be refused. */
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

    /** A key is gone, so the next waiter may have the lock at any moment. */
    void onDeleted(ByteString key) {
        AcquiredHold held = byKey.remove(key);
        if (held != null && isExclusive(held) && held.isValid()) {
            context.violated(Invariant.ONE_VALID_HOLD, held + " is still valid when its key is deleted");
        }
    }

    /** A hold must be invalid as soon as a member could end its lease, whether or not one does. */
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

    /** The cluster must not end a lease before its TTL has passed since a renewal, whether or not a hold rests on it. */
    void checkExpiry(Request command, State state) {
        Map<Long, LeaseState> leases = state.leases();
        if (command instanceof Request.Renew renew && leases.containsKey(renew.id())) {
            LeaseState lease = state.lease(renew.id());
            long endNanos = context.nowNanos() + Users.Rules.shortestNanos(Duration.ofMillis(lease.ttlMillis()));
            // A recovered cluster applies the old renewals again.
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

    /** A new cluster begins. Its tokens are higher only if its calendar, in microseconds, is ahead of the old ones. */
    void onNewCluster(long calendarMillis) {
        ownKeys.clear();
        calendarWentBack |= calendarMillis * 1000 <= highestToken;
    }

    /** The keys that still exist of processes that have ended. */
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
