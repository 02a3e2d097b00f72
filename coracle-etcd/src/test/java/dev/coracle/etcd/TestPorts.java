package dev.coracle.etcd;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Loopback ports that no other test gets, so that a stopped member finds its port free again, and calls to it reach no other
 * cluster. They lie below the ports that the system assigns. A JVM claims a block of them by listening on its first port.
 */
final class TestPorts {
    private static final int BLOCK = 1_000;

    /** Kept open until the JVM ends. */
    private static final List<ServerSocket> CLAIMS = new ArrayList<>();

    private static int next = 10_000;

    private TestPorts() {}

    static synchronized int take() {
        while (true) {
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
    }
}
