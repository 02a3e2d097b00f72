package dev.coracle.cli.torture;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** What the holders have reported, sorted by what judges it. For all threads. */
final class Evidence {
    /** The first word of a report. Moments are those of {@link System#nanoTime}, which a machine's processes share. */
    enum Report {
        /** A name, a token, and two moments between which the hold was valid. */
        VALID,
        /** A name, a token, and the moment at which the hold began. */
        WRITE,
        /** A name and a token. */
        STALLED,
        /** The first revision of a new watch. */
        WATCHING,
        /** A revision and the hash of its events. */
        EVENTS
    }

    final Holds holds = new Holds();
    final Resources resources = new Resources();
    final Watchers watchers = new Watchers();
    /** The tokens with which holders stall, by holder. */
    private final Map<String, Long> stalled = new ConcurrentHashMap<>();

    /** Takes a line of a {@link HolderProgram}. */
    void add(String holder, String line) {
        String[] words = line.split(" ", -1);
        switch (Report.valueOf(words[0])) {
            case VALID -> holds.valid(words[1], holder, number(words, 2), number(words, 3), number(words, 4));
            case WRITE -> resources.write(words[1], number(words, 2), number(words, 3));
            case STALLED -> stalled.put(holder, number(words, 2));
            case WATCHING -> watchers.begin(holder, number(words, 1));
            case EVENTS -> watchers.heard(holder, number(words, 1), number(words, 2));
        }
    }

    private static long number(String[] words, int index) {
        return Long.parseLong(words[index]);
    }

    boolean isStalled(String holder) {
        return stalled.containsKey(holder);
    }

    /** The token with which a holder stalls, once. */
    long takeStalled(String holder) {
        return Objects.requireNonNull(stalled.remove(holder), holder);
    }
}
