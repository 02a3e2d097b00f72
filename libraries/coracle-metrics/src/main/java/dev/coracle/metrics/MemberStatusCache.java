package dev.coracle.metrics;

import dev.coracle.RaftStatus;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Briefly caches a member's status, so that all meters in one metrics scrape share one status request. That request
 * depends only on the member's event loop, so a slow state machine does not delay it.
 */
final class MemberStatusCache {
    private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** How long to wait for the status. If it takes longer, the event loop or the process is assumed to hang. */
    static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final MonitoredMemberOrHost member;
    private @Nullable RaftStatus latest;
    private @Nullable RaftStatus lastKnown;
    private long askedNanos = System.nanoTime() - FRESH_NANOS;

    MemberStatusCache(MonitoredMemberOrHost member) {
        this.member = member;
    }

    /** Returns the member's status, or null if the member has stopped or does not respond within a second. */
    synchronized @Nullable RaftStatus get() {
        if (System.nanoTime() - askedNanos >= FRESH_NANOS) {
            latest = await(member.status().get(), PATIENCE_NANOS);
            lastKnown = latest == null ? lastKnown : latest;
            askedNanos = System.nanoTime();
        }
        return member.hasStopped() ? null : latest;
    }

    /**
     * Returns the member's current status, or the last known status if the member does not respond. Counters use this
     * method, so that their values never drop while the member is unavailable.
     */
    synchronized @Nullable RaftStatus getLastKnown() {
        get();
        return lastKnown;
    }

    /**
     * Returns the number of committed entries that the member has not applied, based on the leader's last known commit
     * index.
     */
    static long lag(RaftStatus status) {
        return Math.max(0, status.activity().leaderCommit() - status.applied());
    }

    /** Waits for a future's result. Returns null if it fails or times out. */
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
