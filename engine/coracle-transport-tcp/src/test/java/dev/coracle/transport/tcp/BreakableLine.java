package dev.coracle.transport.tcp;

import dev.coracle.node.transport.HostPort;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** A line to a node that passes on so many bytes, then nothing more, and that can be broken. */
public final class BreakableLine implements AutoCloseable {
    private final HostPort target;
    private final ServerSocket listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final AtomicLong passed = new AtomicLong();
    private final List<Socket> open = new ArrayList<>();

    /** How many connections without gRPC were begun. */
    public final AtomicInteger framed = new AtomicInteger();

    /** How many other connections were begun. */
    public final AtomicInteger unframed = new AtomicInteger();

    private long limit;

    /** Connections from before the last {@link #forget} pass on nothing. */
    private final AtomicInteger generation = new AtomicInteger();

    private volatile int forgotten = -1;

    /** How many more bytes pass towards the callers on connections other than the first. */
    private long responseRoom = Long.MAX_VALUE;

    /** @param limit how many bytes pass towards the node before the line is broken for the first time */
    public BreakableLine(String target, long limit) throws IOException {

        this.target = HostPort.parse(target, "target");
        this.limit = limit;
        begin(this::accept);
    }

    public String address() {
        return "127.0.0.1:" + listening.getLocalPort();
    }

    /** How many bytes have passed towards the node. */
    public long passed() {
        return passed.get();
    }

    /** Silently drops all further bytes of the open connections, as a firewall that has forgotten them does. */
    public void forget() {
        generation.incrementAndGet();
    }

    /** Like {@link #forget}, but only for the newest connection. */
    public synchronized void forgetNewest() {
        forgotten = open.size();
    }

    /** Holds back the responses on all connections but the first, as congestion does, after so many more bytes. */
    public synchronized void stallResponsesAfter(long bytes) {
        responseRoom = bytes;
        notifyAll();
    }

    /** Breaks all connections; those that follow pass on everything. */
    public synchronized void breakOff() throws IOException {
        limit = Long.MAX_VALUE;
        stallResponsesAfter(Long.MAX_VALUE);
        for (Socket socket : open) {
            socket.close();
        }
        open.clear();
    }

    @Override
    public void close() throws IOException {
        listening.close();
        breakOff();
    }

    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    private static void begin(Task task) {
        Thread thread = new Thread(
                () -> {
                    try {
                        task.run();
                    } catch (IOException | InterruptedException e) {
                        // The line is broken.
                    }
                },
                "line");
        thread.setDaemon(true);
        thread.start();
    }

    private void accept() throws IOException {
        while (true) {
            Socket near = listening.accept();
            Socket far = new Socket(InetAddress.getByName(target.host()), target.port());
            int position;
            synchronized (this) {
                open.add(near);
                open.add(far);
                position = open.size();
            }
            begin(() -> forward(near.getInputStream(), far.getOutputStream(), true, position));
            begin(() -> forward(far.getInputStream(), near.getOutputStream(), false, position));
        }
    }

    private void forward(InputStream from, OutputStream to, boolean limited, int position)
            throws IOException, InterruptedException {
        byte[] block = new byte[4096];
        boolean begins = limited;
        int own = generation.get();
        for (int count = from.read(block); count >= 0; count = from.read(block)) {
            if (own != generation.get() || position == forgotten) {
                continue;
            }
            String text = new String(block, 0, count, StandardCharsets.ISO_8859_1);
            // In the open, or in ALPN.
            if (begins && (text.startsWith("Coracle") || text.contains("coracle"))) {
                framed.incrementAndGet();

            } else if (begins) {
                unframed.incrementAndGet();
            }
            begins = false;
            if (limited) {
                awaitRoom(count);
                passed.addAndGet(count);
            } else if (position > 2) {
                takeResponseRoom(count);
            }
            to.write(block, 0, count);
            to.flush();
        }
        to.close();
    }

    private synchronized void takeResponseRoom(int count) throws InterruptedException {
        while (count > responseRoom) {
            wait();
        }
        responseRoom -= count;
    }

    private synchronized void awaitRoom(int count) throws InterruptedException {
        while (passed.get() + count > limit) {
            wait();
        }
    }
}
