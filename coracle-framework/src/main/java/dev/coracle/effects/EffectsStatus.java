package dev.coracle.effects;

import dev.coracle.Usage;
import java.time.Duration;
import java.util.List;

/**
 * The pending effects of a group, as one member has them. Later versions may add components: use the accessors.
 *
 * @param active whether the effects of commands {@linkplain Effects#areActive count}
 * @param publishersHeld whether events wait for {@link EffectsControl#releasePublishers}, since the cluster was restored
 * @param backlogs the topics and recipients for which something is pending
 * @param timers the number of pending timers
 * @param overdue for how long the first timer has been due; zero if none is
 * @param keys the number of {@linkplain Once keys} that are kept, some of which may have expired
 * @param returned how many of this group's messages have ever been returned
 * @param usage the memory of the backlogs, the timers and the keys against their limits; empty if the group uses none of them
 * @param copyHeld whether timers and messages wait for the release too, since the group was restored under another name
 * @param recorded whether the log records the effects, by which a changed application is detected. That needs level 8
 * @param refusedTimers how many commands of timers the member has refused since its start
 * @param gaps the gaps that the leader has found in this group's messages; empty on followers
 * @param parked how many timers and messages of entities have failed, and wait to be repeated
 * @param waitingMessages how many received messages of entities wait for their turn, or behind a parked one
 */
public record EffectsStatus(
        boolean active,
        boolean publishersHeld,
        List<Backlog> backlogs,
        long timers,
        Duration overdue,
        long keys,
        long returned,
        List<Usage> usage,
        boolean copyHeld,
        boolean recorded,
        long refusedTimers,
        List<Gap> gaps,
        long parked,
        long waitingMessages) {
    /** What a backlog consists of. */
    public enum Kind {
        /** The events of a topic. */
        EVENTS,
        /** The messages to a group. */
        MESSAGES
    }

    /**
     * The effects that a topic's publisher or a recipient has not confirmed yet.
     *
     * @param kind what they are
     * @param name the name of the topic or of the group
     * @param count their number, at least 1
     * @param age the time since the command of the oldest
     * @param oldest the id of the oldest
     * @param newest the id of the newest
     * @param problem why the last try has failed, or that it takes long; otherwise empty, as it is on followers
     */
    public record Backlog(
            Kind kind, String name, long count, Duration age, EffectId oldest, EffectId newest, String problem) {}

    /** Copies the lists. */
    public EffectsStatus {
        backlogs = List.copyOf(backlogs);
        usage = List.copyOf(usage);
        gaps = List.copyOf(gaps);
    }

    /** The status of a member of level 7. */
    public EffectsStatus(
            boolean active,
            boolean publishersHeld,
            List<Backlog> backlogs,
            long timers,
            Duration overdue,
            long keys,
            long returned,
            List<Usage> usage) {
        this(
                active,
                publishersHeld,
                backlogs,
                timers,
                overdue,
                keys,
                returned,
                usage,
                false,
                false,
                0,
                List.of(),
                0,
                0);
    }
}
