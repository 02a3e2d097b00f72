package dev.coracle.node.transport;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which connections a port keeps. Thread-safe.
 *
 * <p>The ports of a process together take about half of the file descriptors that nothing else uses. Clients get two
 * thirds of a port's limit. A member cannot be recognized before its connection is accepted, so a full port continues to
 * accept, and evicts a connection that was admitted neither as a client's nor as a member's.
 */
public final class ConnectionLimit implements AutoCloseable {
    /** Static because file descriptors belong to the process. */
    private static final AtomicInteger OPEN_PORTS = new AtomicInteger();

    /** Members and candidates each have a sixth of the limit, and at least this many places. */
    private static final int MIN_MEMBERS = 32;

    private static final int MIN_CANDIDATES = 8;

    /** Fewer candidates than this would evict each other before any of them is admitted. */
    private static final int MIN_TO_EVICT = 3;

    private static final int MAX_CLOSING = 8;

    private final int maxConnections;
    private final IntSupplier freeFiles;
    private final AtomicInteger openPorts;

    // Guarded by this. Each open connection is in exactly one set, oldest first. The first three hold the candidates
    // for eviction. The largest of those loses one, so that a flood of one kind does not displace the other kinds.
    private final Set<Place> silent = new LinkedHashSet<>();
    private final Set<Place> speaking = new LinkedHashSet<>();
    private final Set<Place> refused = new LinkedHashSet<>();
    private final Set<Place> clients = new LinkedHashSet<>();
    private final Set<Place> members = new LinkedHashSet<>();
    private final Set<Place> closing = new LinkedHashSet<>();

    private int limit;
    private int usesUntilMeasurement;

    /** The limit of a new port, which keeps at most {@code maxConnections} however many files it could open. */
    public ConnectionLimit(int maxConnections) {
        this(maxConnections, OpenFiles::free, OPEN_PORTS);
    }

    ConnectionLimit(int maxConnections, IntSupplier freeFiles, AtomicInteger openPorts) {
        this.maxConnections = maxConnections;
        this.freeFiles = freeFiles;
        this.openPorts = openPorts;
        openPorts.incrementAndGet();
        measure();
    }

    /** Tells whether the port should stop accepting until evicted connections have released their descriptors. */
    public synchronized boolean isBacklogged() {
        return closing.size() >= MAX_CLOSING;
    }

    /**
     * Registers a new connection.
     *
     * @param evict closes it without blocking
     * @return its place, or null if it must be closed at once
     */
    public @Nullable Place accept(Runnable evict) {
        Place place = new Place(evict);
        Place victim = null;
        synchronized (this) {
            measure();
            boolean atMaximum = held() >= maxConnections;
            if (held() >= limit && candidates() >= (atMaximum ? MIN_TO_EVICT : Math.max(MIN_CANDIDATES, limit / 6))) {
                victim = larger(larger(refused, silent), speaking).iterator().next();
                victim.moveTo(closing);
            } else if (atMaximum) {
                return null;
            }
            place.moveTo(silent);
        }
        if (victim != null) {
            victim.evict.run();
        }
        return place;
    }

    /** Leaves this port's share to the other ports. To be called once. */
    @Override
    public void close() {
        openPorts.decrementAndGet();
    }

    /** Follows what the rest of the process opens and closes. Counting is expensive, so most calls skip it. */
    private void measure() {
        if (--usesUntilMeasurement < 0) {
            // If all n ports are full, each has 1/(2n) of the descriptors.
            long share = ((long) freeFiles.getAsInt() + held()) / (openPorts.get() + 1);
            limit = (int) Math.min(maxConnections, share);
            usesUntilMeasurement = limit / 16;
        }
    }

    private int candidates() {
        return silent.size() + speaking.size() + refused.size();
    }

    private int held() {
        return candidates() + clients.size() + members.size();
    }

    private static Set<Place> larger(Set<Place> first, Set<Place> second) {
        return first.size() >= second.size() ? first : second;
    }

    /** The place of one connection. */
    @SuppressWarnings("ReferenceEquality") // The sets stand for states.
    public final class Place {
        private final Runnable evict;

        /** The set that holds it; null once it is released. Written under the lock. */
        private volatile @Nullable Set<Place> state;

        private Place(Runnable evict) {
            this.evict = evict;
        }

        /** Notes that the other side has begun to speak the port's protocol. */
        public void spoke() {
            synchronized (ConnectionLimit.this) {
                if (state == silent) {
                    moveTo(speaking);
                }
            }
        }

        /**
         * Protects a client's connection from eviction, if there is room, and tells whether its request is to be served.
         *
         * @param essential whether the request is served even without room, like that of a node that wants to join
         */
        public boolean admitClient(boolean essential) {
            if (isAdmitted()) {
                return true;
            }
            synchronized (ConnectionLimit.this) {
                if (isOpen() && !isAdmitted()) {
                    measure();
                    Set<Place> withoutRoom = essential ? speaking : refused;
                    moveTo(clients.size() < limit - limit / 3 ? clients : withoutRoom);
                }
                return essential || isAdmitted();
            }
        }

        /** Protects a member's connection from eviction, if there is room. It is to be served in any case. */
        public void admitMember() {
            if (state != members) {
                synchronized (ConnectionLimit.this) {
                    if (isOpen() && members.size() < Math.max(MIN_MEMBERS, limit / 6)) {
                        moveTo(members);
                    }
                }
            }
        }

        /** Notes that the connection is closed. */
        public void release() {
            synchronized (ConnectionLimit.this) {
                moveTo(null);
            }
        }

        private boolean isAdmitted() {
            return state == clients || state == members;
        }

        private boolean isOpen() {
            return state != null && state != closing;
        }

        private void moveTo(@Nullable Set<Place> next) {
            if (state != null) {
                state.remove(this);
            }
            state = next;
            if (next != null) {
                next.add(this);
            }
        }
    }
}
