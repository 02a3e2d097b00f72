package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.ShardMetadata;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which timers and messages may have crashed the previous leader. Each instance is used for one term.
 *
 * <p>Before the new leader runs a suspected timer or message, it writes a crash marker to the log. The marker names the
 * suspect, so if this leader crashes too, the next leader knows the cause.
 *
 * <p>Only the first {@link ShardBatchBuilder#MAX_ROUNDS} items of each queue are suspects, because the previous leader
 * can have run at most one batch of items without logging it.
 */
final class SuspectedPoisonJobTracker {
    /**
     * The assumed maximum amount by which the previous leader's clock was ahead of this leader's. A timer that is due
     * within this margin may already have run on the previous leader, so it may have caused a crash.
     */
    private static final long CLOCK_MARGIN_MILLIS = 60_000;

    /**
     * The maximum time that a shard waits to retry a timer or message that is suspected of causing a crash, while
     * another shard on this host is retrying one.
     */
    private static final long MAX_WAIT_MILLIS = 2000;

    /**
     * How long a new leader delays its timers and messages while the host keeps crashing. During the delay, other
     * shards can retry the timers and messages that are suspected of causing the crashes.
     */
    private static final long HEAD_START_MILLIS = 10_000;

    private static final class OfLane {
        int finished;

        /**
         * The last timer or message that ran in this term without crashing the leader, and is therefore known to be
         * safe. It may have to run again if the shard had no capacity for its output.
         */
        @Nullable
        PendingTimerOrMessage lastTried;
    }

    final long term;
    private final ShardMetadata inherited;
    private final long beginMillis;
    private final Map<PendingTimerOrMessage.Lane, OfLane> lanes = new EnumMap<>(PendingTimerOrMessage.Lane.class);
    private boolean awaitsMajority;
    private long waitingSinceMillis = Long.MAX_VALUE;

    SuspectedPoisonJobTracker(long term, ShardMetadata inherited, long nowMillis) {
        this.term = term;
        this.inherited = inherited;
        beginMillis = nowMillis;
        awaitsMajority =
                inherited.progress().mark() != null || inherited.progress().parked() > 0;
    }

    /**
     * Returns whether this leader must postpone all timers and messages. A timer or message that failed or was left
     * unfinished before this term may have hung other replicas, and could hang this one too. If there is such an item,
     * the leader waits until a majority of the voters have responsive state machines.
     */
    boolean holdsAllJobs(DecidingStateMachine.Turn<?, ?> turn) {
        awaitsMajority = awaitsMajority && turn.respondingPart() <= 0.5;
        return awaitsMajority;
    }

    /**
     * Returns whether this shard should delay its timers and messages, so that another shard can first retry a timer or
     * message that is suspected of causing a crash.
     *
     * <p>A timer or message is blamed only after it has crashed a leader twice. Without the delay, a different shard
     * could crash the host after each restart, and nothing would ever be blamed.
     */
    boolean yieldsTo(CrossShardPoisonJobTracker hostSuspects, long nowMillis) {
        return Math.abs(nowMillis - beginMillis) < HEAD_START_MILLIS && hostSuspects.hasStaleMark(nowMillis);
    }

    boolean tryBeginRetry(CrossShardPoisonJobTracker hostSuspects, String group, long nowMillis) {
        waitingSinceMillis = Math.min(waitingSinceMillis, nowMillis);
        boolean begins = hostSuspects.tryBeginRetry(group, nowMillis - waitingSinceMillis >= MAX_WAIT_MILLIS);
        waitingSinceMillis = begins ? Long.MAX_VALUE : waitingSinceMillis;
        return begins;
    }

    boolean needsMark(PendingTimerOrMessage job) {
        OfLane lane = laneOf(job);
        return !job.isSameAttempt(lane.lastTried)
                && (job.isForced() || (lane.finished < ShardBatchBuilder.MAX_ROUNDS && isInherited(job)));
    }

    private boolean isInherited(PendingTimerOrMessage job) {
        return switch (job.lane()) {
            case INBOX -> job.id() <= inherited.receivedIndex();
            // This queue holds messages that waited behind a failed or paused one. Assume that the previous leader may
            // have run any of them, unless the shard had received no message before this term.
            case LINES -> inherited.receivedIndex() > 0;
            case TIMERS, RETRIES, PAUSED ->
                job.id() <= inherited.progress().lastId() && job.dueMillis() <= beginMillis + CLOCK_MARGIN_MILLIS;
        };
    }

    void onReturned(PendingTimerOrMessage job, boolean isFinished) {
        OfLane lane = laneOf(job);
        lane.finished += isFinished ? 1 : 0;
        lane.lastTried = job;
    }

    private OfLane laneOf(PendingTimerOrMessage job) {
        return lanes.computeIfAbsent(job.lane(), absent -> new OfLane());
    }
}
