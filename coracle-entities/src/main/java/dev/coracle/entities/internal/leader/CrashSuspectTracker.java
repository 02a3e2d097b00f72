package dev.coracle.entities.internal.leader;

import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.entities.internal.format.ShardMetadata;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks, for one term, the jobs that may have crashed the previous leader and therefore need a crash marker before
 * they run. That leader ran at most one batch that it did not log, so these jobs are among the first
 * {@link ShardBatchBuilder#MAX_ROUNDS} of each queue.
 */
final class CrashSuspectTracker {
    /** A margin for due times, since the previous leader's clock may have been ahead. */
    private static final long CLOCK_MARGIN_MILLIS = 60_000;

    /** How long a shard's jobs wait while other shards on the host retry their suspected jobs. */
    private static final long MAX_WAIT_MILLIS = 2000;

    /** How long a new leader lets other shards' suspected jobs go first during a crash loop. */
    private static final long HEAD_START_MILLIS = 10_000;

    private static final class OfLane {
        int finished;

        /** A job that has returned in this term, but may have to run again because the shard was full. */
        @Nullable
        TimerOrMessageJob lastTried;
    }

    final long term;
    private final ShardMetadata inherited;
    private final long beginMillis;
    private final Map<TimerOrMessageJob.Lane, OfLane> lanes = new EnumMap<>(TimerOrMessageJob.Lane.class);
    private boolean awaitsMajority;
    private long waitingSinceMillis = Long.MAX_VALUE;

    CrashSuspectTracker(long term, ShardMetadata inherited, long nowMillis) {
        this.term = term;
        this.inherited = inherited;
        beginMillis = nowMillis;
        awaitsMajority =
                inherited.progress().mark() != null || inherited.progress().parked() > 0;
    }

    /** Returns true while a job may have hung most replicas. The last replica must remain able to serve calls. */
    boolean holdsAllJobs(DecidingStateMachine.Turn<?, ?> turn) {
        awaitsMajority = awaitsMajority && turn.respondingPart() <= 0.5;
        return awaitsMajority;
    }

    /**
     * Returns whether this shard's jobs should wait for another shard's suspected job. Otherwise each restart could
     * crash on a new job in another shard, and no job would be identified by crashing twice.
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
