package dev.coracle.race.distance;

import dev.coracle.race.DaemonThreadStarter;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Arrays;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** A TCP proxy on loopback that delays the bytes in each direction. It does not limit the bandwidth. */
final class DelayingProxy implements AutoCloseable {
    private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final int targetPort;
    private final long delayNanos;

    DelayingProxy(int targetPort, long delayNanos) throws IOException {
        this.targetPort = targetPort;
        this.delayNanos = delayNanos;
        DaemonThreadStarter.start("proxy", this::accept);
    }

    String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    private void accept() throws IOException {
        while (!server.isClosed()) {
            Socket caller = null;
            try {
                caller = server.accept();
                Socket target = new Socket(InetAddress.getLoopbackAddress(), targetPort);
                forward(caller, target);
                forward(target, caller);
            } catch (IOException e) {
                // The proxy is closed, or its target is not listening yet.
                if (caller != null) {
                    caller.close();
                }
            }
        }
    }

    private void forward(Socket from, Socket to) throws IOException {
        to.setTcpNoDelay(true);
        DaemonThreadStarter.start("proxy", () -> {
            ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();
            byte[] buffer = new byte[1 << 16];
            try {
                for (int count; (count = from.getInputStream().read(buffer)) >= 0; ) {
                    byte[] chunk = Arrays.copyOf(buffer, count);
                    later(writer, () -> to.getOutputStream().write(chunk));
                }
            } catch (IOException e) {
                // Pass a broken connection on as a closed one.
            } finally {
                later(writer, to::close);
                writer.shutdown();
            }
        });
    }

    /** Ignores a failed write, because the reader of the same socket then fails too, and closes the connection. */
    private void later(ScheduledExecutorService writer, DaemonThreadStarter.Job job) {
        var unused = writer.schedule(
                () -> {
                    job.run();
                    return true;
                },
                delayNanos,
                TimeUnit.NANOSECONDS);
    }

    /** Stops accepting connections. An open connection ends when either side closes it. */
    @Override
    public void close() throws IOException {
        server.close();
    }
}
