package dev.coracle.testkit.internal.operations;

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

/** The groups that exist, and the claims by which operators avoid working on the same thing at once. Thread-safe. */
final class Groups {
    /** The name under which a group is restored beside its original. Clients do not use it. */
    static final String COPY = "copy";

    /** The claim to stop, drain or replace hosts. Other claims are the names of groups. */
    static final String HOSTS = "the hosts";

    /** The claim to take a backup. */
    static final String BACKUP = "the backup";

    private final Waiting waiting;
    private final List<String> names = new ArrayList<>();
    private final Set<String> existing = new LinkedHashSet<>();
    private final Set<String> claimed = new HashSet<>();

    Groups(Business business, Waiting waiting) {
        this.waiting = waiting;
        existing.addAll(business.declaredGroups());
        names.addAll(existing);
        names.addAll(business.tenants());
        names.add(COPY);
    }

    static <T> T any(List<T> choices, SplittableRandom random) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** All names that a group can have. */
    List<String> names() {
        return names;
    }

    /** The newest comes last. */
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

    /** Claims one of the groups in use. */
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

    /** Takes all claims at once, so operators never wait for each other in a ring. */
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
