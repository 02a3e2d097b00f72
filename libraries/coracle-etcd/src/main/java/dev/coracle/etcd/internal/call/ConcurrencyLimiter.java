package dev.coracle.etcd.internal.call;

/**
 * Limits the number of concurrent calls, streams or watches of a server. Thread-safe.
 *
 * <p>A small reserve above the limit is available only to connections that have few of these open. Even if one client
 * has used up the limit, other clients can therefore still send requests, for example to release a lock.
 */
public final class ConcurrencyLimiter {
    private static final int FEW = 64;

    private final int limit;
    private final int reserve;

    /**
     * The number of calls, streams or watches that all connections have open. This field and the per-connection counts
     * are guarded by this.
     */
    private int total;

    ConcurrencyLimiter(int limit) {
        this.limit = limit;
        reserve = limit / 8;
    }

    /** Counts the calls, streams or watches that one connection has open. */
    public final class Share {
        private int taken;

        public boolean maybeTake(int count) {
            synchronized (ConcurrencyLimiter.this) {
                if (total + count > (taken + count <= FEW ? limit + reserve : limit)) {
                    return false;
                }
                total += count;
                taken += count;
                return true;
            }
        }

        public void release(int count) {
            synchronized (ConcurrencyLimiter.this) {
                total -= count;
                taken -= count;
            }
        }
    }
}
