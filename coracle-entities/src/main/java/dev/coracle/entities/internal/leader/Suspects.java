package dev.coracle.entities.internal.leader;

import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.entities.internal.format.Head;
import dev.coracle.entities.internal.format.RowKeys;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Which jobs may have ended the leader before this one, and so need a mark. That leader ran at most one batch that it has not logged, so they are
 * among the first {@link Batcher#MAX_ROUNDS} of each lane. Lives for one term.
 */
final class Suspects {
    /** The former leader's clock may have been ahead. */
    private static final long CLOCK_MARGIN_MILLIS = 60_000;

    private static final class OfLane {
        int tried;

        /** It has returned in this term, but may have to run again for lack of room. */
        @Nullable
        Job lastTried;
    }

    final long term;
    private final Head inherited;
    private final long dueByMillis;
    private boolean awaitsMajority;
    private final Map<Job.Lane, OfLane> lanes = new EnumMap<>(Job.Lane.class);

    Suspects(long term, Head inherited, long nowMillis) {
        this.term = term;
        this.inherited = inherited;
        dueByMillis = nowMillis + CLOCK_MARGIN_MILLIS;
        awaitsMajority =
                inherited.progress().mark() != null || inherited.progress().parked() > 0;
    }

    /** A rule that has hung leaders in one job is likely to do so in the next. The replicas that are left must stay able to answer calls. */
    boolean holdsAllJobs(DecidingStateMachine.Turn<?, ?> turn) {
        awaitsMajority = awaitsMajority && turn.respondingPart() <= 0.5;
        return awaitsMajority;
    }

    boolean includes(Job job) {
        return laneOf(job).tried < Batcher.MAX_ROUNDS && isInherited(job);
    }

    boolean hasReturned(Job job) {
        return job.isSameAttempt(laneOf(job).lastTried);
    }

    private boolean isInherited(Job job) {
        return switch (job.row()[0]) {
            case RowKeys.INBOX -> job.id() <= inherited.receivedIndex();
            // Behind parked work there may be messages that the former leader had in its inbox.
            case RowKeys.WAITING -> inherited.receivedIndex() > 0;
            default -> job.id() <= inherited.progress().lastId() && job.dueMillis() <= dueByMillis;
        };
    }

    void onTried(Job job) {
        OfLane lane = laneOf(job);
        if (!job.isSameAttempt(lane.lastTried)) {
            lane.tried++;
        }
        lane.lastTried = job;
    }

    private OfLane laneOf(Job job) {
        return lanes.computeIfAbsent(job.lane(), absent -> new OfLane());
    }
}
