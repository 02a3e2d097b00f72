package dev.coracle.cli.torture;

import dev.coracle.cli.torture.Torture.Check;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What the watches of all keys have heard. Every revision changes a key, so each must hear of one revision after the other,
 * and all must hear the same. For all threads.
 */
final class Watchers {
    private final Map<String, Long> nextRevisions = new TreeMap<>();
    private final Map<Long, Long> hashes = new HashMap<>();
    private final List<String> violations = new ArrayList<>();
    private int calls;

    /** A watcher begins, for the first time or in a new process. */
    synchronized void begin(String watcher, long fromRevision) {
        nextRevisions.put(watcher, fromRevision);
    }

    synchronized void heard(String watcher, long revision, long eventsHash) {
        calls++;
        Long expected = nextRevisions.put(watcher, revision + 1);
        if (expected == null || expected != revision) {
            violations.add(watcher + " heard of revision " + revision + " instead of " + expected);
        }
        if (hashes.computeIfAbsent(revision, unused -> eventsHash) != eventsHash) {
            violations.add(watcher + " heard other events of revision " + revision + " than were heard before");
        }
    }

    /** How many watchers have begun. */
    synchronized int count() {
        return nextRevisions.size();
    }

    /** The watchers that have not got as far as a revision. */
    synchronized List<String> behind(long revision) {
        return nextRevisions.entrySet().stream()
                .filter(next -> next.getValue() <= revision)
                .map(next -> next.getKey() + " never heard of revision " + next.getValue())
                .toList();
    }

    /** The verdict, once all should have heard of a revision. */
    synchronized Check noGapOrRepetition(long revision) {
        List<String> all = new ArrayList<>(violations);
        all.addAll(behind(revision));
        return Check.of("watches have no gap or repetition", calls, "revisions heard", all);
    }
}
