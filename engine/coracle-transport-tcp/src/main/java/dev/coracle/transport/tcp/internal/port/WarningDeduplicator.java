package dev.coracle.transport.tcp.internal.port;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Suppresses repeated warnings about a remote host, so that a caller that keeps retrying cannot flood the log. To bound
 * its memory, this class remembers a limited number of hosts and of warnings per host.
 */
public final class WarningDeduplicator {
    private static final int MAX_HOSTS = 1_000;
    private static final int MAX_REASONS = 16;

    /** Maps each remote host to the hash codes of the warnings that have been logged about that host. */
    private final Map<String, Set<Integer>> hosts = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Set<Integer>> eldest) {
            return size() > MAX_HOSTS;
        }
    };

    /**
     * Records a warning about a remote host, and returns whether the caller should log it. Returns false if the warning
     * is a duplicate, or if the host has already caused {@code MAX_REASONS} different warnings.
     */
    public synchronized boolean add(SocketAddress remote, String reason) {
        String host = remote instanceof InetSocketAddress address ? address.getHostString() : remote.toString();
        Set<Integer> reasons = hosts.computeIfAbsent(host, unused -> new HashSet<>());
        return reasons.size() < MAX_REASONS && reasons.add(reason.hashCode());
    }
}
