package dev.coracle.node.internal.message;

import dev.coracle.raft.Entry;
import dev.coracle.raft.Message;
import java.util.HashMap;
import java.util.Map;

/**
 * Limits how often a large append is repeated. While the Raft core probes a follower, it resends the same append for each
 * heartbeat response. A burst of responses could therefore saturate the network thread, and delay the heartbeats of all
 * groups. To the core, a filtered append is a lost message. Used only by the node's event loop.
 */
final class RepeatedAppendFilter {
    /** Smaller appends are cheap to repeat, and are never delayed. */
    private static final int LARGE_BYTES = 8 * 1024;

    private record Sent(long index, long nanos) {}

    private final long intervalNanos;

    /** The last large append to each follower in the current term. */
    private final Map<Long, Sent> last = new HashMap<>();

    private long term;

    RepeatedAppendFilter(long intervalNanos) {
        this.intervalNanos = intervalNanos;
    }

    /** Returns false for a large append that its follower was already sent within the interval. */
    boolean allows(Message message, long nowNanos) {
        if (!(message instanceof Message.Append append) || !isLarge(append)) {
            return true;
        }
        if (append.term() != term) {
            term = append.term();
            last.clear();
        }
        Sent sent = last.get(append.to());
        if (sent != null && sent.index == append.index() && nowNanos - sent.nanos < intervalNanos) {
            return false;
        }
        last.put(append.to(), new Sent(append.index(), nowNanos));
        return true;
    }

    private static boolean isLarge(Message.Append append) {
        long bytes = 0;
        for (Entry entry : append.entries()) {
            bytes += entry.payloadSize();
            if (bytes >= LARGE_BYTES) {
                return true;
            }
        }
        return false;
    }
}
