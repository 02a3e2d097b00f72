package dev.coracle.node.internal.read;

import dev.coracle.node.internal.request.NodeRequest;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Message;
import dev.coracle.raft.RandomSource;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the linearizable reads that wait for the answer to a ReadIndex request (thesis §6.4). Reads that arrive in the
 * same iteration of the event loop share one request. A request or its answer may be lost, so unanswered reads are
 * retried together under a new request context. Used only by the node's event loop.
 */
final class PendingReads {
    /**
     * The length in bytes of the context that identifies a ReadIndex request. The context consists of {@link #runId}
     * and a sequence number. One extra byte is appended if the leader may respond based on its lease.
     */
    private static final int CONTEXT_BYTES = 2 * Long.BYTES;

    /**
     * A ReadIndex request and the reads that wait for its response.
     *
     * @param askedNanos a time just before the request was made
     * @param leaderTerm the term for which the response may start or renew this node's leader lease. It is 0 if the
     *     response must not do so, for example because this node was not the leader
     */
    record Batch(Bytes context, long askedTick, long askedNanos, long leaderTerm, List<NodeRequest.Read> reads) {}

    /**
     * A random id that is chosen at each start of the node and sent with each ReadIndex request. It lets the node
     * ignore a late answer to a request from before a restart, whose read index would be too old.
     */
    private final long runId;

    private final ArrayDeque<Batch> asked = new ArrayDeque<>();
    private long lastRequestNumber;

    PendingReads(RandomSource random) {
        runId = ((long) random.next(1 << 30) << 32) ^ random.next(1 << 30);
    }

    /**
     * Registers a new ReadIndex request for these reads, and returns its unique context.
     *
     * @param leased whether the leader may answer from its lease
     */
    Bytes ask(List<NodeRequest.Read> reads, long tick, long nowNanos, long leaderTerm, boolean leased) {
        lastRequestNumber++;
        ByteBuffer buffer = ByteBuffer.allocate(leased ? CONTEXT_BYTES + 1 : CONTEXT_BYTES);
        Bytes context =
                Bytes.of(buffer.putLong(runId).putLong(lastRequestNumber).array());
        asked.addLast(new Batch(context, tick, nowNanos, leaderTerm, reads));
        return context;
    }

    /**
     * Returns whether a follower's ReadIndex request permits a lease-based response, for which the leader need not
     * contact a quorum.
     */
    static boolean isLeased(Message.ReadIndex request) {
        return request.entries().size() == 1 && request.entries().get(0).payloadSize() == CONTEXT_BYTES + 1;
    }

    /**
     * Removes and returns the reads that wait for the ReadIndex request with this context. Returns null if that request
     * is no longer pending.
     */
    @Nullable
    Batch answered(Bytes context) {
        // ReadIndex requests are usually answered in order, so the oldest pending one nearly always matches.
        for (Iterator<Batch> i = asked.iterator(); i.hasNext(); ) {
            Batch batch = i.next();
            if (batch.context().equals(context)) {
                i.remove();
                return batch;
            }
        }
        return null;
    }

    /** Tells whether an unanswered ReadIndex request was made at or before {@code tick}. */
    boolean hasRequestAsOldAs(long tick) {
        Batch first = asked.peekFirst();
        return first != null && first.askedTick() <= tick;
    }

    /**
     * Returns whether a ReadIndex request that will renew the leader's lease is already in flight. The newest
     * unanswered request qualifies if this node made it at or after the time {@code nanos}, while leading in term
     * {@code leaderTerm}.
     */
    boolean hasLeaderRoundSince(long leaderTerm, long nanos) {
        Batch last = asked.peekLast();
        return last != null && last.leaderTerm() == leaderTerm && last.askedNanos() - nanos >= 0;
    }

    /** Drops all pending ReadIndex requests, and returns their unexpired reads for a retry. */
    List<NodeRequest.Read> takeAll() {
        List<NodeRequest.Read> open = new ArrayList<>();
        for (Batch batch : asked) {
            for (NodeRequest.Read read : batch.reads()) {
                if (read.isOpen()) {
                    open.add(read);
                }
            }
        }
        asked.clear();
        return open;
    }
}
