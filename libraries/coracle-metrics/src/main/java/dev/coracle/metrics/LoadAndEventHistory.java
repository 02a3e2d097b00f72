package dev.coracle.metrics;

import dev.coracle.Member;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Records a member's load for each second of the last five minutes, and its most recent events, for the status page.
 * Thread-safe.
 */
final class LoadAndEventHistory {
    static final int SECONDS = 300;
    private static final int MOST_EVENTS = 50;

    /** An event that the status page lists. */
    record Event(Instant time, StatusSeverity severity, String text) {}

    /**
     * The load in the last {@link #SECONDS} seconds, oldest first, without the current second.
     *
     * @param entries the number of entries applied in each second
     * @param commitMicros the duration of the slowest commit in each second, or 0 if there was none
     */
    record Load(long[] entries, long[] commitMicros) {}

    private final long[] entries = new long[SECONDS + 1];
    private final long[] commitMicros = new long[SECONDS + 1];
    private final Deque<Event> events = new ArrayDeque<>();

    /** The second at which the ring buffers of per-second load were last advanced, on the monotonic clock. */
    private long present = second();

    private static long second() {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime());
    }

    /**
     * Returns the ring buffer index of the current second, after clearing the slots of any seconds that have passed.
     */
    private int place() {
        long now = second();
        if (now - present > SECONDS) {
            Arrays.fill(entries, 0);
            Arrays.fill(commitMicros, 0);
            present = now;
        }
        while (present < now) {
            present++;
            int next = Math.floorMod(present, entries.length);
            entries[next] = 0;
            commitMicros[next] = 0;
        }
        return Math.floorMod(now, entries.length);
    }

    synchronized void applied(int count) {
        entries[place()] += count;
    }

    synchronized void committed(long nanos) {
        int place = place();
        commitMicros[place] = Math.max(commitMicros[place], TimeUnit.NANOSECONDS.toMicros(nanos));
    }

    void happened(String text) {
        happened(StatusSeverity.INFO, text);
    }

    synchronized void happened(StatusSeverity severity, String text) {
        if (events.size() == MOST_EVENTS) {
            // When the event list is full, evict minor events first. Otherwise, frequent events about a slow disk or
            // replica moves would push out the events about member failures and recoveries.
            List<Event> minor = events.stream()
                    .filter(event ->
                            event.severity() == StatusSeverity.WARNING || event.severity() == StatusSeverity.INFO)
                    .toList();
            events.removeLastOccurrence(
                    minor.size() > MOST_EVENTS / 2 ? minor.get(minor.size() - 1) : events.getLast());
        }
        events.addFirst(new Event(Instant.now(), severity, text));
    }

    synchronized void forget(Predicate<Event> unwanted) {
        events.removeIf(unwanted);
    }

    /** Returns the most recent events, newest first. */
    synchronized List<Event> events() {
        return new ArrayList<>(events);
    }

    synchronized Load load() {
        int first = place() + 1;
        long[] orderedEntries = new long[SECONDS];
        long[] orderedMicros = new long[SECONDS];
        for (int i = 0; i < SECONDS; i++) {
            int place = (first + i) % entries.length;
            orderedEntries[i] = entries[place];
            orderedMicros[i] = commitMicros[place];
        }
        return new Load(orderedEntries, orderedMicros);
    }

    static String name(Member member) {
        return "member " + Long.toUnsignedString(member.id());
    }
}
