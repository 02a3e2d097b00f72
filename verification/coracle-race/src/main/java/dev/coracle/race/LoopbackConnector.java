package dev.coracle.race;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;

/** Opens loopback connections between nodes that start concurrently. */
public final class LoopbackConnector {
    private static final int POLL_MILLIS = 10;

    private LoopbackConnector() {}

    /** Connects to a node as soon as it listens. */
    public static Socket connect(int port) throws IOException, InterruptedException {
        while (true) {
            try {
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
                if (socket.getLocalPort() != port) {
                    socket.setTcpNoDelay(true);
                    return socket;
                }
                // Nothing listens on that port yet, and the operating system happened to pick it as the local port. The
                // socket is thus connected to itself, so close it and retry.
                socket.close();
            } catch (ConnectException e) {
                Thread.sleep(POLL_MILLIS);
            }
        }
    }
}
