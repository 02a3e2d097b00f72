package dev.coracle.scenarios.store;

import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import dev.coracle.testkit.Invariant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Checks the guarantees of read-write locks and semaphores, which several clients may hold at the same time. */
final class SharedLockChecker {
    private final SimulatedClientContext context;
    private final MutualExclusionChecker holds;

    /** The highest fencing token granted so far, for each read-write lock or semaphore. */
    private final Map<String, Long> highest = new HashMap<>();

    /** For each read-write lock, the highest fencing token of all writers so far. */
    private final Map<String, Long> highestOfWriters = new HashMap<>();

    SharedLockChecker(SimulatedClientContext context, MutualExclusionChecker holds) {
        this.context = context;
        this.holds = holds;
    }

    /**
     * Returns the highest fencing token granted so far for a lock or semaphore. Every acquisition requested later must
     * get a higher one.
     */
    long floor(String structure) {
        return highest.getOrDefault(structure, 0L);
    }

    void onReadOrWrite(MutualExclusionChecker.AcquiredHold held) {
        for (MutualExclusionChecker.AcquiredHold other : holds.track(held)) {
            if (writes(held) || writes(other)) {
                context.violated(Invariant.WRITERS_ARE_ALONE, held + " and " + other + " are both valid");
            }
        }
        // If this acquisition is still valid, all conflicting acquisitions so far must have been granted before it. Its
        // fencing token must therefore be higher than theirs.
        long rivals = (writes(held) ? highest : highestOfWriters).getOrDefault(held.lock(), 0L);
        checkToken(held, holds.isExclusive(held) && held.isValid() ? Math.max(rivals, held.floor()) : held.floor());
        if (writes(held)) {
            highestOfWriters.merge(held.lock(), held.hold().token(), Math::max);
        }
    }

    private static boolean writes(MutualExclusionChecker.AcquiredHold held) {
        return held.key().toStringUtf8().contains("/" + LockAndMapKeyNaming.WRITE);
    }

    void onPermit(MutualExclusionChecker.AcquiredHold held) {
        List<MutualExclusionChecker.AcquiredHold> others = holds.track(held);
        if (others.size() >= permitsOf(held)
                || others.stream().anyMatch(other -> permitsOf(other) != permitsOf(held))) {
            context.violated(Invariant.PERMITS_SUFFICE, held + " is valid beside " + others);
        }
        checkToken(held, held.floor());
    }

    private static int permitsOf(MutualExclusionChecker.AcquiredHold held) {
        return Integer.parseInt(held.key().toStringUtf8().split("/", -1)[1]);
    }

    private void checkToken(MutualExclusionChecker.AcquiredHold held, long earlier) {
        if (held.hold().token() <= earlier && !holds.hasCalendarGoneBack()) {
            context.violated(Invariant.TOKENS_RISE, held + " has no higher token than the earlier " + earlier);
        }
        highest.merge(held.lock(), held.hold().token(), Math::max);
    }
}
