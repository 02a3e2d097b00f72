package dev.coracle.internal.state.effects;

import java.io.DataInputStream;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The idempotency keys that have the default retention of level 11. Such a key lasts a day, and is <em>old</em> after
 * ten minutes. If the table exceeds its {@link KeyMemoryBudget}, old keys shrink to a hash. If no old key is left to
 * shrink, the oldest hashes are dropped. The constants are part of the replicated rules. Not thread-safe.
 */
public final class ShrinkableKeyTable {
    public static final long LIFETIME_MILLIS = TimeUnit.DAYS.toMillis(1);

    /** The remaining lifetime at which a key becomes old. */
    private static final long OLD_MILLIS = LIFETIME_MILLIS - TimeUnit.MINUTES.toMillis(10);

    /**
     * The maximum number of keys that one entry shrinks or drops, so that no entry takes long to apply. Dropping that
     * many hashes frees more memory than the largest key takes.
     */
    private static final int MAX_STEPS = 4096;

    final DueTimeOrderedSet whole = new DueTimeOrderedSet();
    private final HashedKeyQueue hashed = new HashedKeyQueue();

    /** The time at which the key that was last dropped early would have expired, or 0. */
    private long droppedExpiryMillis;

    /** Returns whether a snapshot needs this table. */
    boolean hasContent() {
        return size() > 0 || droppedExpiryMillis != 0;
    }

    int size() {
        return whole.size() + hashed.size();
    }

    long bytes() {
        return whole.bytes() + hashed.bytes();
    }

    /** Returns the size of the keys that were not old at the last call of {@link #age}, or were added since. */
    long recentBytes() {
        return whole.bytes() - whole.lastBytesDue();
    }

    /** Updates {@link #recentBytes}, which is not replicated. */
    void age(long nowMillis) {
        var unused = whole.bytesDue(nowMillis + OLD_MILLIS);
    }

    long firstExpiryMillis() {
        return Math.min(whole.firstMillis(), hashed.firstMillis());
    }

    /** Returns the age up to which keys are remembered. It is less than a day if keys were dropped early. */
    long retentionMillis(long nowMillis) {
        return LIFETIME_MILLIS - Math.max(0, Math.min(droppedExpiryMillis - nowMillis, OLD_MILLIS));
    }

    /** Returns the outcome of a key, or null if the key is unknown or has expired. */
    @Nullable
    KeyOutcome find(String name, long nowMillis) {
        PendingEffect key = whole.get(name);
        return key != null && key.timeMillis() > nowMillis ? new KeyOutcome.Whole(key) : hashed.find(name, nowMillis);
    }

    /** Removes one expired key, and returns whether there was one. */
    boolean removeExpired(long nowMillis) {
        if (hashed.firstMillis() <= nowMillis) {
            hashed.removeFirst();
            return true;
        }
        return whole.takeDue(nowMillis) != null;
    }

    /** Returns whether {@link #fit} would free memory. */
    boolean canFree(KeyMemoryBudget budget, long nowMillis) {
        return mustShrink(budget, nowMillis) || mustDrop(budget);
    }

    private boolean mustShrink(KeyMemoryBudget budget, long nowMillis) {
        return bytes() > budget.shrinkAboveBytes() && whole.firstMillis() <= nowMillis + OLD_MILLIS;
    }

    private boolean mustDrop(KeyMemoryBudget budget) {
        return bytes() > budget.dropAboveBytes() && hashed.size() > 0;
    }

    /** Shrinks and drops old keys until the table fits the budget, or this entry has done its share of the work. */
    void fit(KeyMemoryBudget budget, long nowMillis) {
        for (int step = 0; step < MAX_STEPS && canFree(budget, nowMillis); step++) {
            if (removeExpired(nowMillis)) {
                continue;
            }
            PendingEffect old = whole.takeDue(nowMillis + OLD_MILLIS);
            if (old != null) {
                hashed.add(old.name(), new KeyOutcome.Whole(old).shrink(), old.timeMillis());
            } else {
                droppedExpiryMillis = hashed.firstMillis();
                hashed.removeFirst();
            }
        }
    }

    EffectSnapshotSection pin() {
        EffectSnapshotSection pinnedWhole = whole.pin();
        EffectSnapshotSection pinnedHashes = hashed.pin();
        long dropped = droppedExpiryMillis;
        return out -> {
            pinnedWhole.write(out);
            pinnedHashes.write(out);
            out.writeLong(dropped);
        };
    }

    void read(DataInputStream in) throws IOException {
        whole.read(in);
        hashed.read(in);
        droppedExpiryMillis = in.readLong();
    }
}
