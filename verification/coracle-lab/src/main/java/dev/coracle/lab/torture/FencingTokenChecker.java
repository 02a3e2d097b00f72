package dev.coracle.lab.torture;

import dev.coracle.lab.torture.ClusterTortureRun.Check;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Simulates the external resources that the locks protect, one per lock name. A resource refuses a write if it has
 * already seen a higher fencing token. The test later checks that the order of the accepted tokens matches the real
 * order in which the lock was acquired. Thread-safe.
 */
final class FencingTokenChecker {
    private record Write(long token, long holdBeginNanos) {}

    private record Writer(String name, long token) {}

    private final Map<String, Write> lastAccepted = new HashMap<>();
    private final Set<Writer> refused = new HashSet<>();
    private final List<Writer> paused = new ArrayList<>();
    private final List<String> outOfOrder = new ArrayList<>();
    private int accepted;

    /**
     * Accepts or refuses a write, depending on its fencing token. {@code holdBeginNanos} is the time when the writer
     * acquired the lock.
     */
    synchronized void write(String name, long token, long holdBeginNanos) {
        Write last = lastAccepted.get(name);
        if (last != null && token < last.token) {
            refused.add(new Writer(name, token));
            return;
        }
        if (last != null && holdBeginNanos < last.holdBeginNanos) {
            outOfOrder.add(name + " " + token + " wrote after the later hold " + last.token);
        }
        lastAccepted.put(name, new Write(token, holdBeginNanos));
        accepted++;
    }

    /**
     * Records that the test paused a lock holder just before a write, and kept it paused until it had lost its lock.
     * The resource must refuse that write.
     */
    synchronized void paused(String name, long token) {
        paused.add(new Writer(name, token));
    }

    /** Checks whether the resource has accepted a write with a higher fencing token than {@code token}. */
    synchronized boolean isOvertaken(String name, long token) {
        Write last = lastAccepted.get(name);
        return last != null && last.token > token;
    }

    synchronized boolean hasRefused(String name, long token) {
        return refused.contains(new Writer(name, token));
    }

    synchronized Check lateWritesAreRefused() {
        List<String> violations = paused.stream()
                .filter(writer -> !refused.contains(writer))
                .map(writer -> "no write of " + writer.name + " " + writer.token + " was refused")
                .toList();
        return Check.of("a paused holder's late write is refused", paused.size(), "pauses", violations);
    }

    synchronized Check acceptedWritesAreInOrder() {
        return Check.of("accepted writes are in the order of holds", accepted, "writes", outOfOrder);
    }
}
