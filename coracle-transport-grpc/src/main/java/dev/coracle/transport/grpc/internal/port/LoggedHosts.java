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
public final class LoggedHosts {
    private static final int MAX_HOSTS = 1_000;
    private static final int MAX_REASONS = 16;

    /** The hash codes of the reasons, by host. */
    private final Map<String, Set<Integer>> hosts = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Set<Integer>> eldest) {
            return size() > MAX_HOSTS;
        }
    };

    /** Returns true if the reason is new for the address's host, and the host has not used up its warnings. */
    public synchronized boolean add(SocketAddress remote, String reason) {
        String host = remote instanceof InetSocketAddress address ? address.getHostString() : remote.toString();
        Set<Integer> reasons = hosts.computeIfAbsent(host, unused -> new HashSet<>());
        return reasons.size() < MAX_REASONS && reasons.add(reason.hashCode());
    }
}
