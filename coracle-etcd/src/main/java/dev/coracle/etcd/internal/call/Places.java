package dev.coracle.etcd.internal.call;

/**
 * Limits the number of calls, streams or watches. Beyond the limit there is a reserve for connections that have few, so that a
 * client which has taken all places does not keep another from releasing its lock. Thread-safe.
 */
public final class Places {
    private static final int FEW = 64;

    private final int limit;
    private final int reserve;

    /** The sum of all shares. Guarded by this, like them. */
    private int total;

    Places(int limit) {
        this.limit = limit;
        reserve = limit / 8;
    }

    /** The places of one connection. */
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
