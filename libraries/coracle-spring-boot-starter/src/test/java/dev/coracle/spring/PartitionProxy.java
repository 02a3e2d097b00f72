package dev.coracle.spring;

import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Forwards loopback ports, and can cut one process off from the others. As in a real partition, its connections stay
 * open and deliver nothing until the partition ends. Needs Linux, whose {@code /proc} tells who owns a socket.
 */
final class PartitionProxy implements AutoCloseable {
    private record Partition(long pid, int port, CompletableFuture<Boolean> ended) {}

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<ServerSocket> servers = new CopyOnWriteArrayList<>();
    private volatile Partition partition = new Partition(0, 0, CompletableFuture.completedFuture(true));

    /** Returns a new port that leads to the given one. */
    int forward(int target) throws IOException {
        ServerSocket server = new ServerSocket(Ports.free(), 0, InetAddress.getLoopbackAddress());
        servers.add(server);
        run(() -> {
            while (true) {
                Socket client = server.accept();
                run(() -> connect(client, target));
            }
        });
        return server.getLocalPort();
    }

    /** Holds back the connections that a process has opened, and those to its port. */
    void cutOff(long pid, int port) {
        partition = new Partition(pid, port, new CompletableFuture<>());
    }

    void heal() {
        partition.ended().complete(true);
    }

    private Void connect(Socket client, int target) throws IOException {
        try (client;
                Socket server = new Socket(InetAddress.getLoopbackAddress(), target)) {
            run(() -> copy(server, client, client.getPort(), target));
            return copy(client, server, client.getPort(), target);
        }
    }

    private Void copy(Socket from, Socket to, int source, int target) throws IOException {
        try (from;
                to) {
            to.setTcpNoDelay(true);
            byte[] buffer = new byte[1 << 16];
            Partition checked = null;
            for (int length = 0; length >= 0; ) {
                length = from.getInputStream().read(buffer);
                Partition current = partition;
                if (current != checked
                        && !current.ended().isDone()
                        && (current.port() == target || owns(current.pid(), source))) {
                    current.ended().join();
                }
                checked = current;
                to.getOutputStream().write(buffer, 0, Math.max(length, 0));
            }
            return null;
        }
    }

    private static boolean owns(long pid, int localPort) throws IOException {
        Set<String> open = new HashSet<>();
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/" + pid + "/fd"))) {
            for (Path descriptor : descriptors) {
                try {
                    open.add(Files.readSymbolicLink(descriptor).toString());
                } catch (NoSuchFileException closed) {
                    // The process has closed the descriptor since it was listed.
                }
            }
        }
        // The second column ends with the local port, and the tenth is the inode. The hosts use only IPv4.
        return Files.readAllLines(Path.of("/proc/" + pid + "/net/tcp")).stream()
                .map(line -> line.strip().split(" +", -1))
                .anyMatch(row ->
                        row[1].endsWith(":%04X".formatted(localPort)) && open.contains("socket:[" + row[9] + "]"));
    }

    /** Runs a task that ends with an exception when its socket is closed. */
    private void run(Callable<Void> task) {
        var unused = threads.submit(task);
    }

    @Override
    public void close() throws IOException {
        heal();
        for (ServerSocket server : servers) {
            server.close();
        }
        threads.shutdown();
    }
}
