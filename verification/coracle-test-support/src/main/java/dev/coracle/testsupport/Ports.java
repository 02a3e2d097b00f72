package dev.coracle.testsupport;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Allocates loopback ports that no other test uses, in this JVM or another. A stopped member therefore finds its port
 * still free, and calls to it cannot reach another cluster. A JVM claims a block of ports by listening on the block's
 * first port. Thread-safe.
 */
public final class Ports {
    private static final int FIRST = 10_000;

    /** The end of the port range, which stays below Linux's ephemeral ports (32,768 and up). */
    private static final int END = 32_000;

    private static final int BLOCK = 500;

    /**
     * The listening sockets with which this JVM reserves ranges of ports, one socket on the first port of each range.
     * They stay open until the JVM exits.
     */
    private static final List<ServerSocket> CLAIMS = new ArrayList<>();

    private static int next = FIRST;

    /** The system property that spares first members on 127.0.0.1 the wait for an earlier cluster's calls. */
    static final String UNUSED_HOST = "coracle.test.unusedHost";

    static {
        System.setProperty(UNUSED_HOST, "127.0.0.1");
    }

    private Ports() {}

    /** Returns a port on which nobody listens. */
    public static synchronized int free() {
        while (next < END) {
            int port = next++;
            boolean beginsBlock = port % BLOCK == 0;
            try {
                ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
                if (!beginsBlock) {
                    socket.close();
                    return port;
                }
                CLAIMS.add(socket);
            } catch (BindException taken) {
                if (beginsBlock) {
                    next = port + BLOCK;
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        throw new IllegalStateException("the ports from " + FIRST + " to " + END + " are used up, "
                + CLAIMS.size() * BLOCK + " of them by this JVM; run fewer tests at once");
    }

    /** Returns {@code 127.0.0.1:PORT} with a free port. */
    public static String address() {
        return "127.0.0.1:" + free();
    }

    /** Returns a modifiable list of different addresses with free ports. */
    public static List<String> addresses(int count) {
        List<String> addresses = new ArrayList<>();
        while (addresses.size() < count) {
            addresses.add(address());
        }
        return addresses;
    }
}
