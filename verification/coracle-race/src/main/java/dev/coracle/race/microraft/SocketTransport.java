package dev.coracle.race.microraft;

import dev.coracle.race.DaemonThreadStarter;
import dev.coracle.race.LoopbackConnector;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.model.message.RaftMessage;
import io.microraft.transport.Transport;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * A loopback transport for MicroRaft. Each outgoing connection has a thread that writes all queued messages and then
 * flushes once. Each incoming connection has a reader thread.
 */
final class SocketTransport implements Transport {
    private static final int BUFFER_BYTES = 1 << 17;

    private final ServerSocket server;
    private final Map<RaftEndpoint, BlockingQueue<RaftMessage>> queues = new ConcurrentHashMap<>();

    /** Creates a transport and binds its port. Incoming messages are not read until {@code receive} is called. */
    SocketTransport(int port) throws IOException {
        server = new ServerSocket(port, 0, InetAddress.getLoopbackAddress());
    }

    /** Connects to another node in the background, as soon as its port is open. */
    void connect(RaftEndpoint node, int port) {
        BlockingQueue<RaftMessage> queue = new LinkedBlockingQueue<>();
        queues.put(node, queue);
        DaemonThreadStarter.start("race-send", () -> send(queue, LoopbackConnector.connect(port)));
    }

    /** Starts delivering incoming messages to the given node. */
    void receive(RaftNode node) {
        DaemonThreadStarter.start("race-accept", () -> {
            while (true) {
                Socket socket = server.accept();
                DaemonThreadStarter.start("race-receive", () -> receive(socket, node));
            }
        });
    }

    private static void send(BlockingQueue<RaftMessage> queue, Socket socket) throws IOException, InterruptedException {
        DataOutputStream out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream(), BUFFER_BYTES));
        List<RaftMessage> batch = new ArrayList<>();
        while (true) {
            batch.add(queue.take());
            queue.drainTo(batch);
            for (RaftMessage message : batch) {
                MicroRaftMessageCodec.write(message, out);
            }
            out.flush();
            batch.clear();
        }
    }

    private static void receive(Socket socket, RaftNode node) throws IOException {
        socket.setTcpNoDelay(true);
        DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES));
        while (true) {
            node.handle(MicroRaftMessageCodec.read(in));
        }
    }

    @Override
    public void send(RaftEndpoint target, RaftMessage message) {
        Objects.requireNonNull(queues.get(target), "a connection").add(message);
    }

    @Override
    public boolean isReachable(RaftEndpoint endpoint) {
        return true;
    }
}
