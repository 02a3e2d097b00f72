package dev.coracle.lab.torture;

import dev.coracle.lab.torture.ClusterTortureRun.Check;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Records the time intervals during which each process owned a lock or the leadership of an election, and the times at
 * which owners were killed. Thread-safe.
 */
final class LockOwnershipHistory {
    private record Hold(String name, String holder, long token, long beginNanos) {
        @Override
        public String toString() {
            return name + " " + token + " of " + holder;
        }
    }

    private record Death(String name, long token, long nanos, Duration allowed) {}

    private final Map<Hold, Long> validUntilNanos = new HashMap<>();
    private final List<Death> deaths = new ArrayList<>();

    /** Records that {@code holder} owned the named lock or leadership from {@code beginNanos} to {@code untilNanos}. */
    synchronized void valid(String name, String holder, long token, long beginNanos, long untilNanos) {
        validUntilNanos.merge(new Hold(name, holder, token, beginNanos), untilNanos, Math::max);
    }

    /**
     * Records that a holder was killed while it held a lock. Another holder must acquire the lock within
     * {@code allowed}.
     */
    synchronized void died(String name, long token, long nanos, Duration allowed) {
        deaths.add(new Death(name, token, nanos, allowed));
    }

    synchronized Check neverTwo() {
        List<String> violations = new ArrayList<>();
        Map<String, Map.Entry<Hold, Long>> lastToEnd = new HashMap<>();
        for (Map.Entry<Hold, Long> hold : byBeginning()) {
            Map.Entry<Hold, Long> earlier = lastToEnd.get(hold.getKey().name);
            if (earlier != null && earlier.getValue() > hold.getKey().beginNanos) {
                violations.add(earlier.getKey() + " and " + hold.getKey());
            }
            if (earlier == null || hold.getValue() > earlier.getValue()) {
                lastToEnd.put(hold.getKey().name, hold);
            }
        }
        return Check.of("never two valid holds", validUntilNanos.size(), "holds", violations);
    }

    synchronized Check tokensRise() {
        List<String> violations = new ArrayList<>();
        Map<String, Hold> last = new HashMap<>();
        for (Map.Entry<Hold, Long> entry : byBeginning()) {
            Hold hold = entry.getKey();
            Hold earlier = last.put(hold.name, hold);
            if (earlier != null && earlier.token >= hold.token) {
                violations.add(hold + " after " + earlier);
            }
        }
        return Check.of("tokens only rise", validUntilNanos.size(), "holds", violations);
    }

    private List<Map.Entry<Hold, Long>> byBeginning() {
        return validUntilNanos.entrySet().stream()
                .sorted(Comparator.comparingLong(entry -> entry.getKey().beginNanos))
                .toList();
    }

    synchronized Check freeAfterDeaths() {
        List<String> violations = new ArrayList<>();
        Duration longest = Duration.ZERO;
        for (Death death : deaths) {
            Optional<Duration> wait = validUntilNanos.keySet().stream()
                    .filter(hold -> hold.name.equals(death.name) && hold.beginNanos > death.nanos)
                    .map(hold -> Duration.ofNanos(hold.beginNanos - death.nanos))
                    .min(Comparator.naturalOrder());
            if (wait.isEmpty() || wait.get().compareTo(death.allowed) > 0) {
                violations.add(death.name + " " + death.token + " was not free after "
                        + ClusterTortureRun.text(death.allowed));
            } else if (wait.get().compareTo(longest) > 0) {
                longest = wait.get();
            }
        }
        return Check.of(
                "a dead holder's lock is free in time",
                deaths.size(),
                "deaths, after at most " + ClusterTortureRun.text(longest),
                violations);
    }
}
