package dev.coracle.etcd.internal.call;

/**
 * Limits the number of calls, streams or watches. Connections that use only a few slots can draw on a reserve beyond
 * the limit, so that a client that has taken all slots cannot keep another from releasing its lock. Thread-safe.
 */
public final class Places {
    private static final int FEW = 64;

    private final int limit;
    private final int reserve;

    /** The number of slots taken by all connections. This field and the per-connection counts are guarded by this. */
    private int total;

    Places(int limit) {
        this.limit = limit;
        reserve = limit / 8;
    }

    /** The slots taken by one connection. */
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
