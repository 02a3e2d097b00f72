package dev.coracle.transport.tcp.internal.support;

/** Helpers for the transport's logging: the logger's name, and the formatting of node IDs. */
public final class TransportLogging {
    /** The logger of all classes of the transport. Users configure it by this name. */
    public static final String LOGGER_NAME = "dev.coracle.transport.tcp.TcpTransport";

    private TransportLogging() {}

    /** Formats a node id for a log line or an error text. */
    public static String node(long id) {
        return "node " + Long.toUnsignedString(id);
    }
}
