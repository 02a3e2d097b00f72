package dev.coracle.internal.requests.local;

import dev.coracle.raft.ConfState;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Tracks the learners that asked to become voters while this member was the leader. Thread-safe. */
public final class PendingLearnerPromotions {
    /**
     * How long a learner that awaits promotion may be unreachable before the leader assumes that it has abandoned its
     * attempt to join.
     */
    private static final long JOINER_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final GroupAddressBook contacts;
    private final Set<Long> awaitingVote = ConcurrentHashMap.newKeySet();

    public PendingLearnerPromotions(GroupAddressBook contacts) {
        this.contacts = contacts;
    }

    /** Records that a learner awaits promotion to voter. */
    public void markAwaitingPromotion(long id) {
        awaitingVote.add(id);
    }

    /**
     * Stops tracking the learners that have become voters. If such a member is demoted later, it must not be mistaken
     * for a new member that awaits promotion.
     */
    public void membershipChanged(ConfState configuration) {
        awaitingVote.removeIf(configuration.voters()::contains);
    }

    /** Returns the learners that still await promotion and have been unreachable for a minute. */
    public List<Long> abandonedJoiners(ConfState configuration) {
        awaitingVote.removeIf(id -> !configuration.learners().contains(id));
        return awaitingVote.stream()
                .filter(id -> contacts.silentNanos(id) >= JOINER_TIMEOUT_NANOS)
                .sorted(Long::compareUnsigned)
                .toList();
    }
}
