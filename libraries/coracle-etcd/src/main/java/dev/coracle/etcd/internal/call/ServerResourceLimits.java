package dev.coracle.etcd.internal.call;

import dev.coracle.node.transport.FileDescriptorCounter;
import io.netty.util.internal.PlatformDependent;

/**
 * The resource limits of one server. Requests beyond a limit are refused immediately.
 *
 * @param calls the maximum number of unary calls in progress, including those that wait for a lock
 * @param streams the maximum number of open watch, keep-alive and observe streams
 * @param watches the maximum number of watches across all streams
 * @param bufferedBytes the memory limit in bytes. It applies separately to the requests of all unary calls, to the
 *     unprocessed requests of all streams, and to any single response. Large responses that clients have not read yet
 *     may use twice this amount in total.
 */
public record ServerResourceLimits(int connections, int calls, int streams, int watches, long bufferedBytes) {
    /**
     * The maximum size of a gRPC message that the server receives. As in etcd, it is larger than the request limit of
     * 1.5 MiB, so that a slightly oversized request is rejected with etcd's own error rather than by gRPC.
     */
    public static final int MAX_MESSAGE_BYTES = 2 << 20;

    /**
     * The heap size below which the default limits shrink proportionally. A call or a stream takes about 4 KiB, and a
     * connection about 7 KiB.
     */
    private static final long FULL_HEAP_BYTES = 192 << 20;

    /**
     * Returns the default limits, based on this process's heap size and file descriptor limit. The limits leave file
     * descriptors free for the Raft log and the Raft port. The Raft port may use up to half of the process's
     * descriptors.
     */
    public static ServerResourceLimits defaults() {
        long heapBytes = Runtime.getRuntime().maxMemory();
        double scale = Math.min(1, (double) heapBytes / FULL_HEAP_BYTES);
        return new ServerResourceLimits(
                Math.min((int) (4_096 * scale), FileDescriptorCounter.free() / 4),
                (int) (16_384 * scale),
                (int) (8_192 * scale),
                (int) (16_384 * scale),
                heapBytes / 8);
    }

    /**
     * Returns the maximum total size of the entries or events in one response. gRPC keeps a response in direct memory
     * until it has been sent, so the responses of all clients may use half of that memory.
     */
    public long responseBytes() {
        return Math.min(Math.min(1 << 30, bufferedBytes), PlatformDependent.maxDirectMemory() / 4);
    }
}
