package dev.coracle.etcd.internal.call;

import dev.coracle.node.transport.OpenFiles;

/**
 * What one server takes at most. Beyond a limit it refuses at once.
 *
 * @param calls the unary calls under way, including those that wait for a lock
 * @param streams the open streams of watches, renewals and observers
 * @param watches the watches of all streams together
 * @param bufferedBytes the limit on each of these: the requests of unary calls, the requests that streams have not served, and
 *     one response; the large responses that clients have not taken may have twice as much
 */
public record Limits(int connections, int calls, int streams, int watches, long bufferedBytes) {
    /** The largest message that is read. As in etcd, it leaves room to refuse a request of over 1.5 MiB with the proper error. */
    public static final int MAX_MESSAGE_BYTES = 2 << 20;

    /** In a smaller heap the numbers shrink in proportion: a call or a stream takes about 4 KiB, and a connection 7. */
    private static final long FULL_HEAP_BYTES = 192 << 20;

    /** The limits for this process. The members' port takes up to half of its file descriptors, and the log needs some. */
    public static Limits defaults() {
        long heapBytes = Runtime.getRuntime().maxMemory();
        double scale = Math.min(1, (double) heapBytes / FULL_HEAP_BYTES);
        return new Limits(
                Math.min((int) (4_096 * scale), OpenFiles.free() / 4),
                (int) (16_384 * scale),
                (int) (8_192 * scale),
                (int) (16_384 * scale),
                heapBytes / 8);
    }

    /** The most that the entries or events of one response may take. */
    public long responseBytes() {
        return Math.min(1 << 30, bufferedBytes);
    }
}
