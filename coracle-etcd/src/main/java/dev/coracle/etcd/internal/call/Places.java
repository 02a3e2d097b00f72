package dev.coracle.etcd.internal.call;

/**
 * Limits the number of concurrent calls, streams or watches of a server. Thread-safe.
 *
 * <p>Connections that have only a few of them may exceed the limit by a small reserve. A client that has exhausted the
 * limit therefore cannot keep another client from releasing its lock.
 */
public final class Places {
    private static final int FEW = 64;

    private final int limit;
    private final int reserve;

    /**
     * The number of calls, streams or watches that all connections have open. This field and the per-connection counts
     * are guarded by this.
     */
    private int total;

    Places(int limit) {
        this.limit = limit;
        reserve = limit / 8;
    }

    /** Counts the calls, streams or watches that one connection has open. */
    public final class Share {
        private int taken;

        public boolean maybeTake(int count) {
            synchronized (Places.this) {
                if (total + count > (taken + count <= FEW ? limit + reserve : limit)) {
                    return false;
                }
                total += count;
                taken += count;
                return true;
            }
        }

        public void release(int count) {
            synchronized (Places.this) {
                total -= count;
                taken -= count;
            }
        }
    }
}
