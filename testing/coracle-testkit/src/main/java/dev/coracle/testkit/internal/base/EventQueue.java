package dev.coracle.testkit.internal.base;

import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Holds the scheduled events of a simulation, and the simulated time. Events run in the order of their times. Events
 * with the same time run in the order in which they were scheduled.
 *
 * <p>The queue is a binary heap in parallel arrays. The {@code Runnable} of an event stays at one index of a separate
 * array, and the heap moves only that index. Moving the {@code Runnable} would be slower, because each write of a
 * reference costs a write barrier of the garbage collector.
 */
public final class EventQueue {
    private static final int FIRST_CAPACITY = 256;

    /** If more events than this run at one instant, the simulation is taken to be in an endless loop. */
    private static final int MAX_EVENTS_AT_ONE_TIME = 1_000_000;

    private final ConcurrentAccessDetector guard = new ConcurrentAccessDetector();

    private long[] times = new long[FIRST_CAPACITY];
    private long[] numbers = new long[FIRST_CAPACITY];
    private @Nullable Runnable[] actions = new Runnable[FIRST_CAPACITY];

    /**
     * Maps each event in the heap to its action: the event at heap position {@code i} has the action
     * {@code actions[slots[i]]}. The rest of {@code slots}, from position {@code size} on, lists the indexes of
     * {@link #actions} that are unused.
     */
    private int[] slots = IntStream.range(0, FIRST_CAPACITY).toArray();

    private int size;
    private long nowNanos;
    private long planned;
    private long happened;
    private boolean inEvent;

    /** The number of events that have run since the simulated time last advanced. */
    private int eventsAtThisTime;

    /**
     * Returns the detector of concurrent access to this queue. A thread must call the detector's {@code enter} before
     * it advances the simulated time, and {@code leave} afterward.
     */
    public ConcurrentAccessDetector guard() {
        return guard;
    }

    /** Returns the simulated time that has passed since the simulation began. */
    public long nowNanos() {
        return nowNanos;
    }

    /** Returns the number of events that have run. */
    public long happened() {
        return happened;
    }

    /** Tells whether this queue is running an event right now, which means that the caller is part of that event. */
    public boolean isInEvent() {
        return inEvent;
    }

    /** Schedules an action for {@code delayNanos} from now. A negative delay counts as 0. */
    public void after(long delayNanos, Runnable action) {
        boolean entered = guard.enter();
        try {
            add(delayNanos, action);
        } finally {
            guard.leave(entered);
        }
    }

    private void add(long delayNanos, Runnable action) {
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
        // Move the new event up the heap. Stop below an event with the same time, because events with equal times must
        // run in the order in which they were scheduled.
        while (place > 0 && times[(place - 1) / 2] > time) {
            move((place - 1) / 2, place);
            place = (place - 1) / 2;
        }
        put(place, time, planned++, slot);
    }

    /**
     * Runs the earliest event and returns true, if that event is due at or before {@code untilNanos}. Otherwise
     * advances the simulated time to {@code untilNanos} and returns false.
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
