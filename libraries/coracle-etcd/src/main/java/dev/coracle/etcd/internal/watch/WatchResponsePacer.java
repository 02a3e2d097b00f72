package dev.coracle.etcd.internal.watch;

import java.util.concurrent.TimeUnit;

/**
 * Decides when the watches of a stream pause, so that several events share a response. A <em>round</em> is a series of
 * responses, in quick succession, to different watches. After a large round, those watches pause for a time that grows
 * with their number. Other watches never pause, so an event that follows a quiet time is sent immediately.
 */
final class WatchResponsePacer {
    /** The largest round that causes no pause. */
    static final int FEW_WATCHES = 16;

    static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long PAUSE_NANOS_PER_WATCH = TimeUnit.MICROSECONDS.toNanos(50);

    /** The longest time between two responses of one round. */
    private static final long MAX_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** The number of the current round. A watch that has had no response is in round 0. */
    private long round = 1;

    private int watches;
    private long sentNanos;

    /**
     * Records a response, and returns the number of its round.
     *
     * @param previousRound the round of the watch's previous response
     */
    long onResponse(long previousRound, long nowNanos) {
        if (previousRound == round || nowNanos - sentNanos > MAX_GAP_NANOS) {
            endRound();
        }
        watches++;
        sentNanos = nowNanos;
        return round;
    }

    /** Returns how long a watch should pause, or 0, given the round of its previous response. */
    long pauseNanos(long previousRound, long nowNanos) {
        return previousRound == round && watches > FEW_WATCHES
                ? Math.max(0, Math.min(MAX_PAUSE_NANOS, watches * PAUSE_NANOS_PER_WATCH) - (nowNanos - sentNanos))
                : 0;
    }

    /** Ends the current round, and with it the pause of its watches. */
    void endRound() {
        round++;
        watches = 0;
    }
}
