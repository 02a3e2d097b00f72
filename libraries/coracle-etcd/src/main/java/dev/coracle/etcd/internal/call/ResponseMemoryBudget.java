package dev.coracle.etcd.internal.call;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits the total memory of large responses. A response's memory is reserved before the response is encoded, and
 * released when the client has read it. Thread-safe.
 *
 * <p>A connection may reserve memory only if the memory that remains free exceeds what that connection already uses. A
 * client that reads nothing can therefore take at most about half of the total. In addition, each reservation must
 * leave several times its own size free, so that large responses cannot block smaller ones.
 */
final class ResponseMemoryBudget {
    private static final int HEADROOM_FACTOR = 8;

    private final long maxBytes;

    /**
     * The connections that have responses waiting for memory, in the order in which they began to wait. Guarded by
     * this, like all other fields.
     */
    private final Set<Share> waitingShares = new LinkedHashSet<>();

    /**
     * The total memory reserved for responses. It exceeds {@link #maxBytes} only while that memory belongs to one
     * oversized response.
     */
    private long usedBytes;

    ResponseMemoryBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** How urgently other calls need the memory that is reserved for one call's response. */
    enum Pressure {
        NONE,
        /**
         * Other calls on the same connection are waiting for memory, or more than half of the response memory is in
         * use.
         */
        LOW,
        /** Calls on other connections are waiting for memory. */
        HIGH
    }

    /** The response memory held by the calls of one connection. */
    final class Share {
        private final Set<Claim> waiting = new LinkedHashSet<>();
        private long bytes;

        /**
         * Whether this connection has the lowest priority for memory. Set if its client leaves a response unread while
         * more responses for that client are waiting for memory. The client would probably not read those either.
         */
        private boolean blamed;

        /**
         * Creates an empty memory reservation for a new call's responses.
         *
         * @param onGranted runs when memory that the call was waiting for has been reserved; it may run on any thread
         *     and with the lock held, so it should only schedule work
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
         * @param mayWait whether to queue the reservation if the memory is unavailable. A reservation that may not wait
         *     is allowed to use most of the memory that is normally kept free for smaller responses
         */
        boolean maybeReserve(long size, boolean mayWait) {
            synchronized (ResponseMemoryBudget.this) {
                long granted = bytes;
                clear();
                // The response may have grown while it waited for memory. If it has at most doubled, let it use the
                // reserve that is kept for smaller responses, so that it need not wait again.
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
            // Call isWaiting() before isHeld(). Another thread that grants memory makes isHeld() true before it makes
            // isWaiting() false, so in this order at least one of the calls returns true.
            if (isWaiting() || isHeld()) {
                synchronized (ResponseMemoryBudget.this) {
                    clear();
                    grantWaiting();
                }
            }
        }

        /** Records that the client has not read the response, which lowers its connection's priority. */
        void blame() {
            synchronized (ResponseMemoryBudget.this) {
                share.blamed = !share.waiting.isEmpty();
            }
        }

        Pressure pressure() {
            synchronized (ResponseMemoryBudget.this) {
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
     * Grants available memory to the waiting connections of one priority. Returns true if no connection of that
     * priority is still waiting.
     *
     * @param blamed true for the low-priority connections, whose clients have failed to read a response; false for all
     *     other connections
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
