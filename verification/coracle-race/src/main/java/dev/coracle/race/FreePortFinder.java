package dev.coracle.race;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Finds ports for nodes that must know each other's addresses before they start. The ports are below the ephemeral
 * range, so that one node's outgoing connections cannot take another node's port.
 */
public final class FreePortFinder {
    private static final int FIRST = 20_000;
    private static final int RANGE = 12_000;

    private FreePortFinder() {}

    /** Returns {@code count} loopback ports that were just free for both TCP and UDP. */
    public static List<Integer> find(int count) throws IOException {
        List<Integer> ports = new ArrayList<>();
        int start = ThreadLocalRandom.current().nextInt(RANGE);
        for (int tried = 0; ports.size() < count; tried++) {
            if (tried == RANGE) {
                throw new IOException(
                        "Fewer than " + count + " ports from " + FIRST + " to " + (FIRST + RANGE - 1) + " are free");
            }
            int port = FIRST + (start + tried) % RANGE;
            if (isFree(port)) {
                ports.add(port);
            }
        }
        return ports;
    }

    private static boolean isFree(int port) throws IOException {
        try {
            new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
            new DatagramSocket(port, InetAddress.getLoopbackAddress()).close();
            return true;
        } catch (BindException e) {
            return false;
        }
    }
}
