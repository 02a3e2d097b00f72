package dev.coracle.testkit.internal.base;

import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * What will happen, in the order of its time; what happens at one time, in the order in which it was planned.
 *
 * <p>The events are a binary heap, in arrays side by side. It moves the numbers of slots and not the actions in them, since
 * each stored reference costs a barrier of the garbage collector.
 */
public final class EventQueue {
    private static final int FIRST_CAPACITY = 256;

    /** Far more than happen at one time in any world that moves on. */
    private static final int MAX_EVENTS_AT_ONE_TIME = 1_000_000;

    private long[] times = new long[FIRST_CAPACITY];
    private long[] numbers = new long[FIRST_CAPACITY];
    private @Nullable Runnable[] actions = new Runnable[FIRST_CAPACITY];

    /** Each slot of {@link #actions} once: those of the heap's events, and behind them the free ones. */
    private int[] slots = IntStream.range(0, FIRST_CAPACITY).toArray();

    private int size;
    private long nowNanos;
    private long planned;
    private long happened;
    private boolean inEvent;

    /** How much has happened without that time passed. */
    private int atOnce;

    /** The time that has passed since the beginning. */
    public long nowNanos() {
        return nowNanos;
    }

    /** How much has happened. */
    public long happened() {
        return happened;
    }

    /** Tells whether something is inEvent just now. */
    public boolean isInEvent() {
        return inEvent;
    }

    /** Plans something for {@code delayNanos} from now; at once if that is not greater than 0. */
    public void after(long delayNanos, Runnable action) {
        if (size == times.length) {
            times = Arrays.copyOf(times, 2 * size);
            numbers = Arrays.copyOf(numbers, 2 * size);
            actions = Arrays.copyOf(actions, 2 * size);
            slots = IntStream.concat(Arrays.stream(slots), IntStream.range(size, 2 * size))
                    .toArray();
        }
        long time = nowNanos + Math.max(0, delayNanos);
        int place = size++;
        int slot = slots[place];
        actions[slot] = action;
        // No event that is there was planned later: at the same time it comes first.
        while (place > 0 && times[(place - 1) / 2] > time) {
            move((place - 1) / 2, place);
            place = (place - 1) / 2;
        }
        put(place, time, planned++, slot);
    }

    /** Lets the next thing happen if it is due up to a time; returns false, and the time is that, if nothing is. */
    public boolean next(long untilNanos) {
        Runnable action = actions[slots[0]];
        if (action == null || times[0] > untilNanos) {
            nowNanos = Math.max(nowNanos, untilNanos);
            return false;
        }
        atOnce = times[0] > nowNanos ? 0 : atOnce + 1;
        if (atOnce > MAX_EVENTS_AT_ONE_TIME) {
            throw new Violation(Invariant.TIME_PASSES, "time stands still at " + nowNanos + " ns", null);
        }
        nowNanos = times[0];
        removeFirst();
        happened++;
        inEvent = true;
        try {
            action.run();
        } finally {
            inEvent = false;
        }
        return true;
    }

    private void removeFirst() {
        int last = --size;
        long time = times[last];
        long number = numbers[last];
        int slot = slots[last];
        int freed = slots[0];
        int place = 0;
        int child = 1;
        while (child < last) {
            if (child + 1 < last && isBefore(child + 1, times[child], numbers[child])) {
                child++;
            }
            if (!isBefore(child, time, number)) {
                break;
            }
            move(child, place);
            place = child;
            child = 2 * place + 1;
        }
        put(place, time, number, slot);
        slots[last] = freed;
        actions[freed] = null;
    }

    private boolean isBefore(int place, long time, long number) {
        return times[place] < time || (times[place] == time && numbers[place] < number);
    }

    private void move(int from, int to) {
        put(to, times[from], numbers[from], slots[from]);
    }

    private void put(int place, long time, long number, int slot) {
        times[place] = time;
        numbers[place] = number;
        slots[place] = slot;
    }
}
