package dev.coracle.transport.grpc.internal.port;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.LinkedHashMap;
import java.util.Map;

/** A bounded set of the hosts most recently warned about, so that each host causes only one warning. */
final class LoggedHosts {
    private static final int MAX_HOSTS = 1_000;

    private final Map<String, Boolean> hosts = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Boolean> eldest) {
            return size() > MAX_HOSTS;
        }
    };

    /** Adds the host of an address. Returns true if it was not in the set. */
    synchronized boolean add(SocketAddress remote) {
        String host = remote instanceof InetSocketAddress address ? address.getHostString() : remote.toString();
        return hosts.put(host, true) == null;
    }
}
