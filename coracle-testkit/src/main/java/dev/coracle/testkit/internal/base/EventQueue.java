package dev.coracle.testkit.internal.base;

import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The scheduled events of a simulation, and its clock. Events run in the order of their times, and events with the same
 * time in the order in which they were scheduled.
 *
 * <p>The queue is a binary heap in parallel arrays. The heap moves slot numbers instead of the actions themselves,
 * because each store of a reference costs a write barrier of the garbage collector.
 */
public final class EventQueue {
    private static final int FIRST_CAPACITY = 256;

    /** If more events than this run at one instant, the simulation is taken to be in an endless loop. */
    private static final int MAX_EVENTS_AT_ONE_TIME = 1_000_000;

    private long[] times = new long[FIRST_CAPACITY];
    private long[] numbers = new long[FIRST_CAPACITY];
    private @Nullable Runnable[] actions = new Runnable[FIRST_CAPACITY];

    /**
     * Tells where in {@link #actions} each event's action is stored: the event at heap position {@code i} has the
     * action {@code actions[slots[i]]}. The elements from position {@code size} on list the free indexes of that array.
     */
    private int[] slots = IntStream.range(0, FIRST_CAPACITY).toArray();

    private int size;
    private long nowNanos;
    private long planned;
    private long happened;
    private boolean inEvent;

    /** The number of events that have run since the simulated time last advanced. */
    private int eventsAtThisTime;

    /** Returns the simulated time that has passed since the simulation began. */
    public long nowNanos() {
        return nowNanos;
    }

    /** Returns the number of events that have run. */
    public long happened() {
        return happened;
    }

    /** Tells whether the caller is running inside an event's action. */
    public boolean isInEvent() {
        return inEvent;
    }

    /** Schedules an action for {@code delayNanos} from now. A negative delay counts as 0. */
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
        // Move the new event up the heap, but not past an event with the same time: that one was scheduled first.
        while (place > 0 && times[(place - 1) / 2] > time) {
            move((place - 1) / 2, place);
            place = (place - 1) / 2;
        }
        put(place, time, planned++, slot);
    }

    /**
     * Runs the next event if it is due by {@code untilNanos}. Otherwise advances the time to {@code untilNanos} and
     * returns false.
     */
    public boolean next(long untilNanos) {
        Runnable action = actions[slots[0]];
        if (action == null || times[0] > untilNanos) {
            nowNanos = Math.max(nowNanos, untilNanos);
            return false;
        }
        eventsAtThisTime = times[0] > nowNanos ? 0 : eventsAtThisTime + 1;
        if (eventsAtThisTime > MAX_EVENTS_AT_ONE_TIME) {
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
