package dev.coracle.race.pipeline;

import dev.coracle.race.BenchmarkNodeConfig;
import dev.coracle.race.DaemonThreadStarter;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;

/**
 * A follower of the no-consensus baseline. It receives batches from the leader, syncs each, and acknowledges it with
 * one byte.
 */
final class ReplicationBaselineFollower {
    private static final int BUFFER_BYTES = 1 << 17;

    private ReplicationBaselineFollower() {}

    /** Starts the node with its log in a new file. */
    static void start(BenchmarkNodeConfig place) throws IOException {
        CircularLogFile log = new CircularLogFile(place.folder().resolve("log"));
        ServerSocket server = new ServerSocket(place.port(), 1, InetAddress.getLoopbackAddress());
        DaemonThreadStarter.start("race-follower", () -> follow(server.accept(), log));
    }

    private static void follow(Socket leader, CircularLogFile log) throws IOException {
        leader.setTcpNoDelay(true);
        DataInputStream in = new DataInputStream(new BufferedInputStream(leader.getInputStream(), BUFFER_BYTES));
        while (true) {
            byte[] batch = new byte[in.readInt()];
            in.readFully(batch);
            log.append(ByteBuffer.wrap(batch));
            leader.getOutputStream().write(1);
        }
    }
}
