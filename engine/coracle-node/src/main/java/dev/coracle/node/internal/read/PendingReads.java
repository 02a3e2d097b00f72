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
     * The length of the ID with which the context of every ReadIndex request begins. The ID consists of {@link #runId}
     * and a sequence number.
     */
    private static final int ID_BYTES = 2 * Long.BYTES;

    /** The length of a context that lets the leader respond from its lease. Released leaders test only this length. */
    private static final int LEASED_BYTES = ID_BYTES + 1;

    /** The length of any other context, in which {@link #TERM_MARK}, the node's ID and its term follow the ID. */
    private static final int WITH_TERM_BYTES = ID_BYTES + 3 * Long.BYTES;

    /** "CoraTerm" in ASCII. It distinguishes a context with a term from the contexts of other Raft implementations. */
    private static final long TERM_MARK = 0x436f72615465726dL;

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

    private final long nodeId;

    private final ArrayDeque<Batch> asked = new ArrayDeque<>();
    private long lastRequestNumber;

    PendingReads(long nodeId, RandomSource random) {
        this.nodeId = nodeId;
        runId = ((long) random.next(1 << 30) << 32) ^ random.next(1 << 30);
    }

    /**
     * Registers a new ReadIndex request for these reads, and returns its unique context. No read may be added to the
     * request later.
     *
     * @param term this node's term, read after all of {@code reads} began
     * @param leased whether the leader may answer from its lease
     */
    Bytes ask(List<NodeRequest.Read> reads, long term, long tick, long nowNanos, long leaderTerm, boolean leased) {
        lastRequestNumber++;
        ByteBuffer buffer = ByteBuffer.allocate(leased ? LEASED_BYTES : WITH_TERM_BYTES);
        buffer.putLong(runId).putLong(lastRequestNumber);
        if (!leased) {
            buffer.putLong(TERM_MARK).putLong(nodeId).putLong(term);
        }
        Bytes context = Bytes.of(buffer.array());
        asked.addLast(new Batch(context, tick, nowNanos, leaderTerm, reads));
        return context;
    }

    /**
     * Returns whether a follower's ReadIndex request permits a lease-based response, for which the leader need not
     * contact a quorum.
     */
    static boolean isLeased(Message.ReadIndex request) {
        return request.entries().size() == 1 && request.entries().get(0).payloadSize() == LEASED_BYTES;
    }

    /**
     * Returns the term in which the sender made a ReadIndex request. Returns 0 if the context has no term, or has that
     * of another node whose request the sender has forwarded.
     */
    static long senderTerm(Message.ReadIndex request) {
        byte[] context =
                request.entries().size() == 1 ? request.entries().get(0).data() : null;
        if (context == null || context.length != WITH_TERM_BYTES) {
            return 0;
        }
        ByteBuffer in = ByteBuffer.wrap(context).position(ID_BYTES);
        return in.getLong() == TERM_MARK && in.getLong() == request.from() ? in.getLong() : 0;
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
