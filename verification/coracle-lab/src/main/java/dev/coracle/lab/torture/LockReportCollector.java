package dev.coracle.lab.torture;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** Collects the reports of the lock-holder processes, and passes each to the check that evaluates it. Thread-safe. */
final class LockReportCollector {
    /**
     * The type of a report, which is a line of output from a lock-holder process. The line's first word is the type,
     * and the remaining words are the arguments. All times in reports come from {@link System#nanoTime}, which all
     * processes on a machine share.
     */
    enum Report {
        /**
         * Reports that a process held a lock, or led an election, during a time interval. The report's arguments are
         * the lock name, the fencing token, and the interval's start and end.
         */
        VALID,
        /**
         * A lock holder wrote to the resource that the lock protects. The arguments are the lock name, the fencing
         * token, and the time when the lock was acquired.
         */
        WRITE,
        /**
         * A lock holder has deliberately stopped just before its write, so that a fault can be injected there. The
         * arguments are the lock name and the fencing token.
         */
        STALLED,
        /**
         * Reports that a new watch has started. The report's argument is the first store revision that the watch
         * covers.
         */
        WATCHING,
        /**
         * Reports that a watch has received the events of one store revision. The report's arguments are the revision
         * and a hash of the events.
         */
        EVENTS
    }

    final LockOwnershipHistory holds = new LockOwnershipHistory();
    final FencingTokenChecker resources = new FencingTokenChecker();
    final WatchEventChecker watchers = new WatchEventChecker();
    /**
     * The fencing token of each lock-holder process that is deliberately waiting just before its write, by process
     * name.
     */
    private final Map<String, Long> stalled = new ConcurrentHashMap<>();

    /** Processes one report line from a {@link LockHolderProgram}. */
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

    /**
     * Removes and returns the fencing token that a lock-holder process reported when it stopped just before its write.
     */
    long takeStalled(String holder) {
        return Objects.requireNonNull(stalled.remove(holder), holder);
    }
}
