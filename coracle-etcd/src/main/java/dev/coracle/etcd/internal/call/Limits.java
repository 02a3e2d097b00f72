package dev.coracle.etcd.internal.call;

import dev.coracle.node.transport.OpenFiles;

/**
 * What one server takes at most. Beyond a limit it refuses at once.
 *
 * @param calls the unary calls under way, including those that wait for a lock
 * @param streams the open streams of watches, renewals and observers
 * @param watches the watches of all streams together
 * @param bufferedBytes the limit on each of these: the requests of unary calls, the requests that streams have not served, and
 *     the large responses that clients have not taken
 */
public record Limits(int connections, int calls, int streams, int watches, long bufferedBytes) {
    /** The largest message that is read. As in etcd, it leaves room to refuse a request of over 1.5 MiB with the proper error. */
    public static final int MAX_MESSAGE_BYTES = 2 << 20;

    /** The limits for this process. The members' port takes up to half of its file descriptors, and the log needs some. */
    public static Limits defaults() {
        return new Limits(
                Math.min(4_096, OpenFiles.free() / 4),
                16_384,
                8_192,
                16_384,
                Runtime.getRuntime().maxMemory() / 8);
    }
}
