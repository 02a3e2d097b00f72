package dev.coracle.transport.grpc.internal.port;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Remembers, in bounded memory, which warnings were logged for each remote host, so that a retrying caller cannot flood
 * the log.
 */
public final class WarningDeduplicator {
    private static final int MAX_HOSTS = 1_000;
    private static final int MAX_REASONS = 16;

    /** For each remote host, the hash codes of the warning texts that have already been logged for it. */
    private final Map<String, Set<Integer>> hosts = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Set<Integer>> eldest) {
            return size() > MAX_HOSTS;
        }
    };

    /**
     * Records a warning about a remote address, and returns whether the warning should be logged. Returns false if the
     * same reason was already recorded for that host, or if {@code MAX_REASONS} reasons were.
     */
    public synchronized boolean add(SocketAddress remote, String reason) {
        String host = remote instanceof InetSocketAddress address ? address.getHostString() : remote.toString();
        Set<Integer> reasons = hosts.computeIfAbsent(host, unused -> new HashSet<>());
        return reasons.size() < MAX_REASONS && reasons.add(reason.hashCode());
    }
}
