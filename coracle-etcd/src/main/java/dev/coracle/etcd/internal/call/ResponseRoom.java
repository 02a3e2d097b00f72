package dev.coracle.etcd.internal.call;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits the memory of large responses, from before they are encoded until the client has read them. Thread-safe.
 *
 * <p>A connection must leave more memory free than it already holds. A client that does not read therefore gets at most
 * about half of the budget. A response must also leave a multiple of its own size free, so that large responses cannot
 * block smaller ones.
 */
final class ResponseRoom {
    private static final int HEADROOM_FACTOR = 8;

    private final long maxBytes;

    /** The shares with waiting claims, in the order in which they began to wait. Guarded by this, like all other fields. */
    private final Set<Share> waitingShares = new LinkedHashSet<>();

    /** The sum of all claims. It exceeds {@link #maxBytes} only while a single response does. */
    private long usedBytes;

    ResponseRoom(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** How urgently other calls need the memory that a claim holds. */
    enum Pressure {
        NONE,
        /** Other calls on the same connection are waiting, or more than half of the budget is in use. */
        LOW,
        /** Calls on other connections are waiting. */
        HIGH
    }

    /** The response memory held by the calls of one connection. */
    final class Share {
        private final Set<Claim> waiting = new LinkedHashSet<>();
        private long bytes;

        /**
         * Whether one of this connection's calls was reset since the connection began to wait. Its other calls probably
         * do not read either, so they are served last.
         */
        private boolean blamed;

        /**
         * Creates the claim for a new call.
         *
         * @param onGranted runs on any thread and under the budget's lock, so it should only schedule work
         */
        Claim newClaim(Runnable onGranted) {
            return new Claim(this, onGranted);
        }

        private boolean fits(long size, boolean urgent) {
            long headroom = urgent ? bytes / 4 : bytes + Math.min(size * HEADROOM_FACTOR, maxBytes / HEADROOM_FACTOR);
            return usedBytes == 0 || usedBytes + size + headroom <= maxBytes;
        }
    }

    /** The memory reservation for one response of a call. It either holds memory or waits for memory, never both. */
    final class Claim {
        private final Share share;
        private final Runnable onGranted;
        private volatile long bytes;
        private volatile long wantedBytes;

        private Claim(Share share, Runnable onGranted) {
            this.share = share;
            this.onGranted = onGranted;
        }

        boolean isHeld() {
            return bytes != 0;
        }

        boolean isWaiting() {
            return wantedBytes != 0;
        }

        /**
         * Replaces the current reservation with one of {@code size} bytes, and returns whether the memory was
         * available.
         *
         * @param mayWait whether to wait for the memory if it is unavailable; if false, the reservation may use most of
         *     the headroom
         */
        boolean maybeReserve(long size, boolean mayWait) {
            synchronized (ResponseRoom.this) {
                long granted = bytes;
                clear();
                // A response may have grown slightly while it waited. That must not send it to the back of the queue.
                boolean fits = size <= granted || share.fits(size, !mayWait || size <= 2 * granted);
                if (fits) {
                    hold(size);
                } else if (mayWait) {
                    wantedBytes = size;
                    share.waiting.add(this);
                    waitingShares.add(share);
                }
                if (bytes < granted) {
                    grantWaiting();
                }
                return fits;
            }
        }

        /** Releases the reserved memory, or stops waiting for memory. */
        void release() {
            // In this order, because a grant sets the bytes before it ends the wait.
            if (isWaiting() || isHeld()) {
                synchronized (ResponseRoom.this) {
                    clear();
                    grantWaiting();
                }
            }
        }

        /** Records that the client has not read the response, which lowers its connection's priority. */
        void blame() {
            synchronized (ResponseRoom.this) {
                share.blamed = !share.waiting.isEmpty();
            }
        }

        Pressure pressure() {
            synchronized (ResponseRoom.this) {
                if (waitingShares.size() > (waitingShares.contains(share) ? 1 : 0)) {
                    return Pressure.HIGH;
                }
                return share.waiting.isEmpty() && usedBytes <= maxBytes / 2 ? Pressure.NONE : Pressure.LOW;
            }
        }

        private void clear() {
            hold(0);
            if (share.waiting.remove(this) && share.waiting.isEmpty()) {
                waitingShares.remove(share);
                share.blamed = false;
            }
        }

        private void hold(long size) {
            usedBytes += size - bytes;
            share.bytes += size - bytes;
            bytes = size;
            wantedBytes = 0;
        }
    }

    private void grantWaiting() {
        if (grantAll(false)) {
            grantAll(true);
        }
    }

    /**
     * Grants available memory to the waiting connections whose {@code blamed} flag matches. Returns true if none of
     * them is still waiting.
     */
    private boolean grantAll(boolean blamed) {
        boolean all = true;
        for (Iterator<Share> shares = waitingShares.iterator(); shares.hasNext(); ) {
            Share share = shares.next();
            if (share.blamed != blamed) {
                continue;
            }
            for (Iterator<Claim> claims = share.waiting.iterator(); claims.hasNext(); ) {
                Claim claim = claims.next();
                if (!share.fits(claim.wantedBytes, false)) {
                    break;
                }
                claims.remove();
                claim.hold(claim.wantedBytes);
                claim.onGranted.run();
            }
            if (share.waiting.isEmpty()) {
                shares.remove();
                share.blamed = false;
            } else {
                all = false;
            }
        }
        return all;
    }
}
