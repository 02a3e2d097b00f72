package dev.coracle.cli.torture;

import dev.coracle.cli.torture.Torture.Check;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What the locks protect: for each name a resource that refuses tokens lower than it has seen. It decides by tokens alone,
 * and is judged by the clock. For all threads.
 */
final class Resources {
    private record Write(long token, long holdBeginNanos) {}

    private record Writer(String name, long token) {}

    private final Map<String, Write> lastAccepted = new HashMap<>();
    private final Set<Writer> refused = new HashSet<>();
    private final List<Writer> paused = new ArrayList<>();
    private final List<String> outOfOrder = new ArrayList<>();
    private int accepted;

    /** Accepts or refuses a write of the hold that began at a moment. */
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

    /** A holder was paused just before a write, for so long that the write must be refused. */
    synchronized void paused(String name, long token) {
        paused.add(new Writer(name, token));
    }

    /** Whether a higher token has written. */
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
