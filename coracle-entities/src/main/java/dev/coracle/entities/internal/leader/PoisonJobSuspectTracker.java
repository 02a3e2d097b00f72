package dev.coracle.entities.internal.leader;

import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.entities.internal.format.ShardMetadata;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which timers and messages may have crashed the previous leader. Before the new leader runs one of them, it
 * logs a crash marker that names it, so that another crash identifies the cause. The previous leader ran at most one
 * batch that it did not log, so only the first {@link ShardBatchBuilder#MAX_ROUNDS} items of each queue are candidates.
 * An instance is used for one term.
 */
final class PoisonJobSuspectTracker {
    /** A margin for due times, since the previous leader's clock may have been ahead. */
    private static final long CLOCK_MARGIN_MILLIS = 60_000;

    /**
     * The maximum time that a shard waits to retry a timer or message that is suspected of causing a crash, while
     * another shard on this host is retrying one.
     */
    private static final long MAX_WAIT_MILLIS = 2000;

    /**
     * How long a new leader holds back its timers and messages during a crash loop, so that other shards can first
     * retry those that are suspected of causing the crashes.
     */
    private static final long HEAD_START_MILLIS = 10_000;

    private static final class OfLane {
        int finished;

        /**
         * The timer or message that last ran without a crash in this term. It may have to run again if the shard was
         * full, and then needs no new crash marker.
         */
        @Nullable
        TimerOrMessageJob lastTried;
    }

    final long term;
    private final ShardMetadata inherited;
    private final long beginMillis;
    private final Map<TimerOrMessageJob.Lane, OfLane> lanes = new EnumMap<>(TimerOrMessageJob.Lane.class);
    private boolean awaitsMajority;
    private long waitingSinceMillis = Long.MAX_VALUE;

    PoisonJobSuspectTracker(long term, ShardMetadata inherited, long nowMillis) {
        this.term = term;
        this.inherited = inherited;
        beginMillis = nowMillis;
        awaitsMajority =
                inherited.progress().mark() != null || inherited.progress().parked() > 0;
    }

    /**
     * Returns whether all timers and messages must wait, because at most half of the voters have a responsive state
     * machine. One of those timers or messages may have hung the other replicas, and this replica must stay able to
     * serve calls.
     */
    boolean holdsAllJobs(DecidingStateMachine.Turn<?, ?> turn) {
        awaitsMajority = awaitsMajority && turn.respondingPart() <= 0.5;
        return awaitsMajority;
    }

    /**
     * Returns whether this shard's timers and messages should wait until another shard has retried one that is
     * suspected of causing a crash. Otherwise each restart could crash in a different shard, and no timer or message
     * would crash twice, which is how the cause is identified.
     */
    boolean yieldsTo(PoisonJobCoordinator neighbours, long nowMillis) {
        return Math.abs(nowMillis - beginMillis) < HEAD_START_MILLIS && neighbours.hasStaleMark(nowMillis);
    }

    boolean tryBeginRetry(PoisonJobCoordinator neighbours, String group, long nowMillis) {
        waitingSinceMillis = Math.min(waitingSinceMillis, nowMillis);
        boolean begins = neighbours.tryBeginRetry(group, nowMillis - waitingSinceMillis >= MAX_WAIT_MILLIS);
        waitingSinceMillis = begins ? Long.MAX_VALUE : waitingSinceMillis;
        return begins;
    }

    boolean needsMark(TimerOrMessageJob job) {
        OfLane lane = laneOf(job);
        return !job.isSameAttempt(lane.lastTried)
                && (job.isForced() || (lane.finished < ShardBatchBuilder.MAX_ROUNDS && isInherited(job)));
    }

    private boolean isInherited(TimerOrMessageJob job) {
        return switch (job.lane()) {
            case INBOX -> job.id() <= inherited.receivedIndex();
            // Blocked messages may include some that the previous leader had in its inbox.
            case LINES -> inherited.receivedIndex() > 0;
            case TIMERS, RETRIES, PAUSED ->
                job.id() <= inherited.progress().lastId() && job.dueMillis() <= beginMillis + CLOCK_MARGIN_MILLIS;
        };
    }

    void onReturned(TimerOrMessageJob job, boolean isFinished) {
        OfLane lane = laneOf(job);
        lane.finished += isFinished ? 1 : 0;
        lane.lastTried = job;
    }

    private OfLane laneOf(TimerOrMessageJob job) {
        return lanes.computeIfAbsent(job.lane(), absent -> new OfLane());
    }
}
