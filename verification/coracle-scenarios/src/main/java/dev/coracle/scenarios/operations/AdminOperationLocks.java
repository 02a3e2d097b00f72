package dev.coracle.scenarios.operations;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Tracks the groups that exist, and the claims (exclusive locks) that keep concurrent operators from working on the
 * same group or resource. Thread-safe.
 */
final class AdminOperationLocks {
    /**
     * The name under which a copy of an existing group is restored. The simulated clients send no requests to the copy.
     */
    static final String COPY = "copy";

    /**
     * The name of the exclusive lock that a simulated operator must hold to stop, drain or replace hosts. Each group
     * also has such a lock, which is named after the group.
     */
    static final String HOSTS = "the hosts";

    /** The name of the exclusive lock that a simulated operator must hold to take a backup. */
    static final String BACKUP = "the backup";

    private final ConditionPoller waiting;
    private final List<String> names = new ArrayList<>();
    private final Set<String> existing = new LinkedHashSet<>();
    private final Set<String> claimed = new HashSet<>();

    AdminOperationLocks(ApplicationUnderTest business, ConditionPoller waiting) {
        this.waiting = waiting;
        existing.addAll(business.declaredGroups());
        names.addAll(existing);
        names.addAll(business.tenants());
        names.add(COPY);
    }

    static <T> T any(List<T> choices, SplittableRandom random) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Returns every name that a group can have in this run. */
    List<String> names() {
        return names;
    }

    /** Returns the names of the existing groups, oldest first. */
    synchronized List<String> existing() {
        return List.copyOf(existing);
    }

    List<String> inUse() {
        return existing().stream().filter(name -> !name.equals(COPY)).toList();
    }

    synchronized void add(String name) {
        existing.add(name);
    }

    synchronized void remove(String name) {
        existing.remove(name);
    }

    /**
     * Picks a random group among those that clients use, and runs {@code work} while holding that group's exclusive
     * lock. Returns the result of {@code work}.
     */
    boolean withAny(SplittableRandom random, Predicate<String> work) {
        while (true) {
            String name = any(inUse(), random);
            Optional<Boolean> done = with(
                    List.of(name),
                    () -> existing().contains(name) ? Optional.of(work.test(name)) : Optional.<Boolean>empty());
            if (done.isPresent()) {
                return done.get();
            }
        }
    }

    boolean withEverything(Supplier<Boolean> work) {
        return with(Stream.concat(names.stream(), Stream.of(HOSTS, BACKUP)).toList(), work);
    }

    /**
     * Runs {@code work} while holding the named exclusive locks. The locks are acquired atomically, so the simulated
     * operators cannot deadlock.
     */
    <T> T with(List<String> claims, Supplier<T> work) {
        while (!maybeClaim(claims)) {
            waiting.pause(3);
        }
        T result = work.get();
        synchronized (this) {
            claims.forEach(claimed::remove);
        }
        return result;
    }

    private synchronized boolean maybeClaim(List<String> claims) {
        return Collections.disjoint(claimed, claims) && claimed.addAll(claims);
    }
}
