package dev.coracle.lab.torture;

import dev.coracle.lab.torture.ClusterTortureRun.Check;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks the events that watches have received. Each watch covers all keys of the store, and every revision changes at
 * least one key. Each watch must therefore receive consecutive revisions, and all watches must receive the same events.
 * Thread-safe.
 */
final class WatchEventChecker {
    private final Map<String, Long> nextRevisions = new TreeMap<>();
    private final Map<Long, Long> hashes = new HashMap<>();
    private final List<String> violations = new ArrayList<>();
    private int calls;

    /** Records that a watcher has started or restarted at the given revision. */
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

    /** Returns the number of started watchers. */
    synchronized int count() {
        return nextRevisions.size();
    }

    /** Describes the watchers that have not yet received the given revision. */
    synchronized List<String> behind(long revision) {
        return nextRevisions.entrySet().stream()
                .filter(next -> next.getValue() <= revision)
                .map(next -> next.getKey() + " never heard of revision " + next.getValue())
                .toList();
    }

    /**
     * Checks that no watcher has missed or duplicated a revision. Call this when all watchers should have reached
     * {@code revision}.
     */
    synchronized Check noGapOrRepetition(long revision) {
        List<String> all = new ArrayList<>(violations);
        all.addAll(behind(revision));
        return Check.of("watches have no gap or repetition", calls, "revisions heard", all);
    }
}
