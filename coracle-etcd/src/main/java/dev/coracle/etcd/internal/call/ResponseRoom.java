package dev.coracle.etcd.internal.call;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits the memory of large responses, from before they are encoded until the client has taken them. Thread-safe.
 *
 * <p>A connection must leave more free than it holds already. So a client that does not read gets about half of the room, and
 * others still find some. A response must also leave a multiple of its own size, so that large ones cannot keep smaller ones out.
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

    /** Whether a claim is in the way. */
    enum Pressure {
        NONE,
        /** Calls of its own connection wait, or over half of the room is taken. */
        LOW,
        /** Calls of other connections wait. */
        HIGH
    }

    /** What the calls of one connection hold. */
    final class Share {
        private final Set<Claim> waiting = new LinkedHashSet<>();
        private long bytes;

        /** Whether one of its calls was reset since it began to wait. Its others probably do not read either, so they go last. */
        private boolean blamed;

        /** @param onGranted runs on any thread and under the room's lock, so it only passes the news on */
        Claim newClaim(Runnable onGranted) {
            return new Claim(this, onGranted);
        }

        private boolean fits(long size, boolean urgent) {
            long headroom = urgent ? bytes / 4 : bytes + Math.min(size * HEADROOM_FACTOR, maxBytes / HEADROOM_FACTOR);
            return usedBytes == 0 || usedBytes + size + headroom <= maxBytes;
        }
    }

    /** The room for one response of a call. It holds bytes or waits for some, but never both. */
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
         * Exchanges what it holds for a size, and returns whether there was room.
         *
         * @param mayWait whether it waits for the size if there is no room; otherwise it may use most of the headroom
         */
        boolean maybeReserve(long size, boolean mayWait) {
            synchronized (ResponseRoom.this) {
                long granted = bytes;
                clear();
                // A response may have grown a little while it waited. That must not send it back to the end.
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

        /** Gives back what it holds, or stops waiting. */
        void release() {
            // In this order, because a grant sets the bytes before it ends the wait.
            if (isWaiting() || isHeld()) {
                synchronized (ResponseRoom.this) {
                    clear();
                    grantWaiting();
                }
            }
        }

        /** Notes that its client has not taken the response. */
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

    /** Grants what fits to the shares that are blamed, or to the others. Returns whether none of them waits any more. */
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
