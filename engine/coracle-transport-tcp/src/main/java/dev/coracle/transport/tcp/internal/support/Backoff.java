package dev.coracle.transport.tcp.internal.support;

import dev.coracle.raft.RandomSource;

/** Exponential backoff between retries. Half of each delay is random, so that nodes do not retry in step. */
public final class Backoff {
    static final int FIRST_MILLIS = 100;
    static final int MAX_MILLIS = 2_000;

    private final RandomSource random;
    private int nextMillis = FIRST_MILLIS;

    public Backoff(RandomSource random) {
        this.random = random;
    }

    /** Returns the next delay and doubles the one after it, up to the maximum. */
    public int nextDelayMillis() {
        return nextDelayMillis(MAX_MILLIS);
    }

    /** Works like {@link #nextDelayMillis()}, but returns at most {@code limitMillis}. */
    public int nextDelayMillis(int limitMillis) {
        int half = Math.min(nextMillis, limitMillis) / 2;
        nextMillis = Math.min(2 * nextMillis, MAX_MILLIS);
        return half + random.next(half + 1);
    }

    /** Returns to the shortest delay, after a success. */
    public void reset() {
        nextMillis = FIRST_MILLIS;
    }
}
