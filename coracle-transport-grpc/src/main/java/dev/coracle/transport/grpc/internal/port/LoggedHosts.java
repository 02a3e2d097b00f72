package dev.coracle.transport.grpc.internal.port;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.LinkedHashMap;
import java.util.Map;

/** The hosts that were noticed last, so that each is worth one line of the log. */
final class LoggedHosts {
    private static final int MOST_HOSTS = 1_000;

    private final Map<String, Boolean> hosts = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Boolean> eldest) {
            return size() > MOST_HOSTS;
        }
    };

    /** Tells whether the host of an address was not noticed yet, and notices it. */
    synchronized boolean isNews(SocketAddress remote) {
        String host = remote instanceof InetSocketAddress address ? address.getHostString() : remote.toString();
        return hosts.put(host, true) == null;
    }
}
