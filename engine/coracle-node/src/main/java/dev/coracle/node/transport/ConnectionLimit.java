package dev.coracle.node.transport;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number of connections to a listening port, and decides which ones to evict. Thread-safe.
 *
 * <p>The limit depends on the file descriptors that the rest of the process leaves free. All ports together use about
 * half of them. Clients may use two thirds of a port's limit.
 *
 * <p>A connection is <em>admitted</em> when the server has identified it as a client's or a cluster member's, and there
 * is room for it. Admitted connections are never evicted. A full port keeps accepting, because any new connection may
 * turn out to be a member's. To make room, the port evicts a connection that is not admitted.
 */
public final class ConnectionLimit implements AutoCloseable {
    /** The number of open ports. It is static because all ports share the file descriptors of the process. */
    private static final AtomicInteger OPEN_PORTS = new AtomicInteger();

    /**
     * A port allows at least this many connections from cluster members. It allows a sixth of its total connection
     * limit if that is more.
     */
    private static final int MIN_MEMBERS = 32;

    /**
     * A port that is short of file descriptors evicts a connection only if it has at least this many unidentified or
     * refused connections. This gives new connections time to identify themselves.
     */
    private static final int MIN_CANDIDATES = 8;

    /**
     * A port that has reached {@code maxConnections} evicts a connection only if it has at least this many unidentified
     * or refused connections. With fewer, it rejects the new connection instead, because eviction would close recent
     * connections before they could identify themselves.
     */
    private static final int MIN_TO_EVICT = 3;

    private static final int MAX_CLOSING = 8;

    private final int maxConnections;
    private final IntSupplier freeFiles;
    private final AtomicInteger openPorts;

    // Each open connection is in exactly one of the six sets below, according to its state. The sets are ordered oldest
    // first, and guarded by this object's lock. Only "silent", "speaking" and "refused" connections may be evicted.
    // Eviction takes the oldest connection of the largest of these three sets, so that a flood of one kind does not
    // displace the other kinds.
    private final Set<Place> silent = new LinkedHashSet<>();
    private final Set<Place> speaking = new LinkedHashSet<>();
    private final Set<Place> refused = new LinkedHashSet<>();
    private final Set<Place> clients = new LinkedHashSet<>();
    private final Set<Place> members = new LinkedHashSet<>();
    private final Set<Place> closing = new LinkedHashSet<>();

    private int limit;
    private int usesUntilMeasurement;

    /**
     * Creates the connection limit for a new listening port. The port keeps at most {@code maxConnections} connections,
     * even if more file descriptors are free.
     */
    public ConnectionLimit(int maxConnections) {
        this(maxConnections, FileDescriptorCounter::free, OPEN_PORTS);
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
     * Registers a new connection, and evicts another one if necessary.
     *
     * @param evict a non-blocking action that closes the new connection if it is evicted later
     * @return a handle for the connection, or null if the connection must be closed immediately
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

    /** Stops counting this port, so that the other ports may use its share of file descriptors. Call this only once. */
    @Override
    public void close() {
        openPorts.decrementAndGet();
    }

    /**
     * Recomputes this port's connection limit from the number of free file descriptors. Counting them is expensive, so
     * most calls do nothing.
     */
    private void measure() {
        if (--usesUntilMeasurement < 0) {
            // This port's limit is (free descriptors + its own connections) / (ports + 1). Each port's connections
            // reduce the free descriptors that the other ports see. Under full load, all ports together therefore use
            // about half of the available descriptors.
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

    /**
     * A handle for one accepted connection. The server uses it to report whether the connection belongs to a client or
     * a cluster member, and when it closes.
     */
    // A connection's state is the set that contains it, so this class compares those sets by identity.
    @SuppressWarnings("ReferenceEquality")
    public final class Place {
        private final Runnable evict;

        /** The set that contains this connection, or null after {@link #release}. Written only under the lock. */
        private volatile @Nullable Set<Place> state;

        private Place(Runnable evict) {
            this.evict = evict;
        }

        /** Records that the remote side has sent the first bytes of a protocol that this port supports. */
        public void spoke() {
            synchronized (ConnectionLimit.this) {
                if (state == silent) {
                    moveTo(speaking);
                }
            }
        }

        /**
         * Registers this as a client's connection if there is room for another client. It is then safe from eviction.
         * Returns whether the client's request should be served.
         *
         * @param essential whether to serve the request even if there is no room; true, for example, for a node's
         *     request to join the cluster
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

        /**
         * Registers this as a cluster member's connection if there is room for another one. It is then safe from
         * eviction. A member's requests are served even if there is no room.
         */
        public void admitMember() {
            if (state != members) {
                synchronized (ConnectionLimit.this) {
                    if (isOpen() && members.size() < Math.max(MIN_MEMBERS, limit / 6)) {
                        moveTo(members);
                    }
                }
            }
        }

        /** Removes this connection from the port's count. Call this after the connection has closed. */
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
