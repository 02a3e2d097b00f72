package dev.coracle.metrics;

import dev.coracle.RaftStatus;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** What a member says of itself, asked once for all meters that are read together. Waits for the member's loop alone. */
final class LatestStatus {
    private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** A loop that takes longer hangs, or its process does. */
    static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Monitored member;
    private @Nullable RaftStatus latest;
    private @Nullable RaftStatus lastKnown;
    private long askedNanos = System.nanoTime() - FRESH_NANOS;

    LatestStatus(Monitored member) {
        this.member = member;
    }

    /** The member's status; null if the member has stopped or does not answer within a second. */
    synchronized @Nullable RaftStatus get() {
        if (System.nanoTime() - askedNanos >= FRESH_NANOS) {
            latest = await(member.status().get(), PATIENCE_NANOS);
            lastKnown = latest == null ? lastKnown : latest;
            askedNanos = System.nanoTime();
        }
        return member.hasStopped() ? null : latest;
    }

    /** The current status, or the last known one if there is none now: counters must not go back. */
    synchronized @Nullable RaftStatus getLastKnown() {
        get();
        return lastKnown;
    }

    /** How many committed entries the member has not applied, as far as its leader has told. */
    static long lag(RaftStatus status) {
        return Math.max(0, status.activity().leaderCommit() - status.applied());
    }

    /** Null if the answer is a failure, or late. */
    static <T> @Nullable T await(Future<T> answer, long nanos) {
        try {
            return answer.get(nanos, TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException e) {
            return null;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return null;
        }
    }
}
