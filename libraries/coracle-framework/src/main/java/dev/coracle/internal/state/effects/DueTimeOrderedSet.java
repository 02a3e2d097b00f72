package dev.coracle.internal.state.effects;

import dev.coracle.effects.EffectId;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A group's timers ordered by due time, or its idempotency keys ordered by expiry time. Each item has a name. Not
 * thread-safe.
 */
final class DueTimeOrderedSet {
    /** A timer or idempotency key, with its index in the insertion-ordered list {@link #inOrderOfIds}. */
    private static final class Slot implements Comparable<Slot> {
        final PendingEffect item;
        int place;

        Slot(PendingEffect item, int place) {
            this.item = item;
            this.place = place;
        }

        @Override
        public int compareTo(Slot other) {
            int byTime = Long.compare(item.timeMillis(), other.item.timeMillis());
            return byTime != 0 ? byTime : Integer.compare(place, other.place);
        }
    }

    private final Map<String, Slot> byName = new HashMap<>();
    private final NavigableSet<Slot> byTime = new TreeSet<>();

    /**
     * The items in insertion order, with null for removed items. A snapshot copies this array list quickly, instead of
     * traversing the map or the tree.
     */
    private final ArrayList<@Nullable Slot> inOrderOfIds = new ArrayList<>();

    private long bytes;

    /**
     * The time passed to the last call of {@link #bytesDue}. {@code countedBytes} is the total size of the items that
     * were due at that time. Not replicated.
     */
    private long countedMillis = Long.MIN_VALUE;

    private long countedBytes;

    int size() {
        return byName.size();
    }

    long bytes() {
        return bytes;
    }

    @Nullable
    PendingEffect get(String name) {
        Slot slot = byName.get(name);
        return slot == null ? null : slot.item;
    }

    /** Returns the time of the earliest item, or {@link Long#MAX_VALUE} if there is none. */
    long firstMillis() {
        return byTime.isEmpty() ? Long.MAX_VALUE : byTime.first().item.timeMillis();
    }

    /** Returns the items in the order of their times. */
    Stream<PendingEffect> stream() {
        return byTime.stream().map(slot -> slot.item);
    }

    /**
     * Returns up to {@code limit} of the earliest items, and stops at the first item that does not meet the condition.
     */
    List<PendingEffect> first(int limit, Predicate<PendingEffect> condition) {
        List<PendingEffect> found = new ArrayList<>();
        for (Slot slot : byTime) {
            if (found.size() == limit || !condition.test(slot.item)) {
                break;
            }
            found.add(slot.item);
        }
        return found;
    }

    /**
     * Removes and returns the timer that the log entry {@code fire} refers to. Returns null if that timer has been
     * removed or replaced, or if it must wait for an earlier timer.
     */
    @Nullable
    PendingEffect take(EffectLogEntry.FireTimer fire) {
        Slot slot = byName.get(fire.name());
        if (slot == null || slot.item.id().index() != fire.index()) {
            return null;
        }
        Slot earlier = byTime.lower(slot);
        if (earlier != null && fire.waitsFor(earlier.item)) {
            return null;
        }
        remove(fire.name());
        return slot.item;
    }

    /**
     * Returns the total size of the timers or idempotency keys that are due at the given time. The total is updated
     * incrementally, by visiting only the items between that time and the time of the previous call.
     */
    long bytesDue(long nowMillis) {
        for (Slot slot :
                byTime.subSet(after(Math.min(countedMillis, nowMillis)), after(Math.max(countedMillis, nowMillis)))) {
            countedBytes += nowMillis > countedMillis ? slot.item.bytes() : -slot.item.bytes();
        }
        countedMillis = nowMillis;
        return countedBytes;
    }

    /** Returns the total size of the items that are due at the time of the last call of {@link #bytesDue}. */
    long lastBytesDue() {
        return countedBytes;
    }

    private static Slot after(long timeMillis) {
        return new Slot(new PendingEffect(EffectId.NONE, timeMillis, "", new byte[0]), Integer.MAX_VALUE);
    }

    /** Adds an item whose ID is greater than all others, and replaces any item of the same name. */
    void put(PendingEffect item) {
        remove(item.name());
        Slot slot = new Slot(item, inOrderOfIds.size());
        inOrderOfIds.add(slot);
        byName.put(item.name(), slot);
        byTime.add(slot);
        bytes += item.bytes();
        countedBytes += item.timeMillis() <= countedMillis ? item.bytes() : 0;
    }

    /** Removes and returns the earliest item if it is due, and otherwise returns null. */
    @Nullable
    PendingEffect takeDue(long nowMillis) {
        PendingEffect first = byTime.isEmpty() ? null : byTime.first().item;
        if (first == null || first.timeMillis() > nowMillis) {
            return null;
        }
        remove(first.name());
        return first;
    }

    void remove(String name) {
        Slot slot = byName.remove(name);
        if (slot != null) {
            byTime.remove(slot);
            inOrderOfIds.set(slot.place, null);
            bytes -= slot.item.bytes();
            countedBytes -= slot.item.timeMillis() <= countedMillis ? slot.item.bytes() : 0;
            if (inOrderOfIds.size() > 2 * byName.size() + 16) {
                closeGaps();
            }
        }
    }

    /**
     * Removes the nulls that deleted items have left in {@code inOrderOfIds}, and renumbers the remaining slots. The
     * slots keep their relative order, so {@link #byTime} stays sorted.
     */
    private void closeGaps() {
        inOrderOfIds.removeIf(Objects::isNull);
        inOrderOfIds.trimToSize();
        for (int place = 0; place < inOrderOfIds.size(); place++) {
            Objects.requireNonNull(inOrderOfIds.get(place)).place = place;
        }
    }

    EffectSnapshotSection pin() {
        int count = size();
        List<@Nullable Slot> pinned = new ArrayList<>(inOrderOfIds);
        return out -> {
            out.writeInt(count);
            for (Slot slot : pinned) {
                if (slot != null) {
                    slot.item.write(out);
                }
            }
        };
    }

    void read(DataInputStream in) throws IOException {
        for (int left = in.readInt(); left > 0; left--) {
            put(PendingEffect.read(in));
        }
    }
}
