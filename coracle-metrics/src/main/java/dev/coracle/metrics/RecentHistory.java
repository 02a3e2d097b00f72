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

/** What a member did in the last minutes, second by second, and the last events. Any thread may call. */
final class RecentHistory {
    static final int SECONDS = 300;
    private static final int MOST_EVENTS = 50;

    /** Something that happened. */
    record Event(Instant time, Severity severity, String text) {}

    /**
     * The last {@link #SECONDS} seconds, the oldest first; the present one is left out.
     *
     * @param entries how many entries were applied in each
     * @param commitMicros how long the slowest commit of each took; 0 without a commit
     */
    record Load(long[] entries, long[] commitMicros) {}

    private final long[] entries = new long[SECONDS + 1];
    private final long[] commitMicros = new long[SECONDS + 1];
    private final Deque<Event> events = new ArrayDeque<>();

    /** The second to which the arrays have been cleared. */
    private long present = second();

    private static long second() {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime());
    }

    /** The place of the present second, after the seconds in which nothing happened were cleared. */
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
        happened(Severity.INFO, text);
    }

    synchronized void happened(Severity severity, String text) {
        if (events.size() == MOST_EVENTS) {
            // A slow disk or many moves must not push the deaths and returns of members out of the list.
            List<Event> minor = events.stream()
                    .filter(event -> event.severity() == Severity.WARNING || event.severity() == Severity.INFO)
                    .toList();
            events.removeLastOccurrence(
                    minor.size() > MOST_EVENTS / 2 ? minor.get(minor.size() - 1) : events.getLast());
        }
        events.addFirst(new Event(Instant.now(), severity, text));
    }

    synchronized void forget(Predicate<Event> unwanted) {
        events.removeIf(unwanted);
    }

    /** The last events, the newest first. */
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
        return "node " + Long.toUnsignedString(member.id());
    }
}
