package dev.coracle.effects;

import dev.coracle.Usage;
import java.time.Duration;
import java.util.List;

/**
 * One member's view of a group's pending effects: its events, timers and messages. Later versions may add record
 * components, so use the accessors rather than the constructor or record patterns.
 *
 * @param active whether effects are {@linkplain Effects#areActive enabled}
 * @param publishersHeld whether events and tasks wait for {@link EffectsControl#releasePublishers}, because the group
 *     was restored or recovered
 * @param backlogs the topics and recipients that have pending events or messages
 * @param timers the number of pending timers
 * @param overdue how long the earliest timer has been overdue, or zero if no timer is due
 * @param keys the number of stored {@linkplain Once idempotency keys}, some of which may have expired
 * @param returned the total number of messages that this group sent and that came back as refused or undeliverable
 * @param usage the memory usage and limits of the backlogs, timers and idempotency keys; empty if the group uses none
 *     of them. Keys that can shrink to make room for new ones are not counted
 * @param copyHeld whether timers and messages are suspended in addition to publishing, because the group was restored
 *     under another name
 * @param recorded whether the log records the effects of commands, so that a member whose code produces different
 *     effects is detected. This is false until the cluster requires version 8 of Coracle's data format
 * @param refusedTimers the number of timer commands that the state machine has refused since this member started
 * @param gaps the disagreements between this group and its recipients about which messages have been delivered; empty
 *     on followers
 * @param parked the number of entity timers and messages that have failed or are paused, plus the failed tasks that are
 *     no longer retried
 * @param waitingMessages the number of received entity messages that have not run yet, including those queued behind a
 *     failed or paused message
 * @param tasks the number of entity tasks that are waiting or running. Tasks that are no longer retried count as parked
 *     instead
 * @param retryingTasks the number of those tasks that have failed at least once
 * @param droppedMessages the number of refused or undeliverable messages that no command has compensated, since this
 *     member started. A state machine counts the messages that it has sent. For entities, the recipient's leader counts
 *     a refusal, and may count it twice if the leader changes
 * @param keyRetention how long the group remembers an idempotency key at present. Zero for entities, for a group without
 *     effects or keys, and if the member runs an earlier release
 * @param keyRetentionShortened whether that time is less than the default of a day because memory is short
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
        long waitingMessages,
        long tasks,
        long retryingTasks,
        long droppedMessages,
        Duration keyRetention,
        boolean keyRetentionShortened) {
    /** Distinguishes a backlog of events from a backlog of messages. */
    public enum Kind {
        /** A backlog of events that are waiting to be published to a topic. */
        EVENTS,
        /** A backlog of messages that are waiting to be delivered to another group. */
        MESSAGES
    }

    /**
     * The events of one topic, or the messages to one group, that have not been acknowledged yet.
     *
     * @param kind whether the backlog contains events or messages
     * @param name the name of the topic or of the receiving group
     * @param count the number of events or messages, at least 1
     * @param age the time since the command that caused the oldest one
     * @param oldest the ID of the oldest event or message
     * @param newest the ID of the newest event or message
     * @param problem why the last delivery attempt failed, or a note that delivery is slow. Empty if there is no
     *     problem, and always empty on followers
     */
    public record Backlog(
            Kind kind, String name, long count, Duration age, EffectId oldest, EffectId newest, String problem) {}

    /** Creates a status with unmodifiable copies of the lists. */
    public EffectsStatus {
        backlogs = List.copyOf(backlogs);
        usage = List.copyOf(usage);
        gaps = List.copyOf(gaps);
    }
}
