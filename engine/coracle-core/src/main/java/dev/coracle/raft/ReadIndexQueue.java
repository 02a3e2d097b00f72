package dev.coracle.raft;

import dev.coracle.raft.quorum.AckedIndexes;
import dev.coracle.raft.tracker.Configuration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.function.ObjLongConsumer;

/**
 * The reads that are waiting for a quorum to confirm this server's leadership (thesis §6.4). A server creates a new
 * queue each time it becomes leader.
 *
 * <p>Reads are numbered from 1, and each heartbeat carries the newest number. A follower's response confirms all reads
 * up to that number, because those reads arrived before the heartbeat was sent. Numbers are used instead of the
 * requests' context bytes, because a duplicated request would repeat its context.
 */
final class ReadIndexQueue implements AckedIndexes {
    private record Waiting(Message.ReadIndex request, long index) {}

    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();

    /**
     * The number of reads that a quorum has confirmed so far. Reads are numbered from 1, so the oldest waiting read has
     * the number {@code confirmed + 1}.
     */
    private long confirmed;

    /**
     * The IDs of the members that have confirmed reads. The next array holds, at the same position, the sequence number
     * of the newest read that each member has confirmed.
     */
    private long[] ids = {};

    private long[] positions = {};

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    int size() {
        return waiting.size();
    }

    /**
     * Queues a read request. {@code index} is the current commit index, which must be applied before the read is
     * served.
     */
    void add(Message.ReadIndex request, long index) {
        waiting.add(new Waiting(request, index));
    }

    /**
     * Returns the bytes to send in the next heartbeat, which followers echo back. They encode the sequence number of
     * the newest waiting read, and are empty if no read is waiting.
     */
    Bytes context() {
        if (waiting.isEmpty()) {
            return Bytes.EMPTY;
        }
        byte[] bytes = new byte[Long.BYTES];
        long position = newest();
        for (int i = 0; i < Long.BYTES; i++) {
            bytes[i] = (byte) (position >>> (8 * i));
        }
        return Bytes.of(bytes);
    }

    private long newest() {
        return confirmed + waiting.size();
    }

    /**
     * Records a member's heartbeat response. Its {@code context} holds the sequence number of a read. The response
     * confirms this server's leadership for that read and all earlier ones.
     */
    void acknowledge(long id, Bytes context) {
        if (context.length() != Long.BYTES) {
            return;
        }
        long position = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            position |= (context.at(i) & 0xffL) << (8 * i);
        }
        // The heartbeat response's context is the sequence number of a read. Ignore a number that this leader never
        // issued.
        if (position < 0 || position > newest()) {
            return;
        }
        acknowledge(id, position);
    }

    /** Counts the leader itself toward the quorum of every queued read. */
    void acknowledgeAll(long self) {
        acknowledge(self, newest());
    }

    private void acknowledge(long id, long position) {
        for (int i = 0; i < ids.length; i++) {
            if (ids[i] == id) {
                positions[i] = Math.max(positions[i], position);
                return;
            }
        }
        ids = Arrays.copyOf(ids, ids.length + 1);
        positions = Arrays.copyOf(positions, ids.length);
        ids[ids.length - 1] = id;
        positions[ids.length - 1] = position;
    }

    @Override
    public long ackedIndex(long id) {
        for (int i = 0; i < ids.length; i++) {
            if (ids[i] == id) {
                return positions[i];
            }
        }
        return 0;
    }

    /** Removes the reads that a quorum has confirmed, and passes them to {@code answer} in order. */
    void release(Configuration configuration, ObjLongConsumer<Message.ReadIndex> answer) {
        long position = Math.min(configuration.committedIndex(this), newest());
        while (confirmed < position) {
            Waiting read = waiting.remove();
            confirmed++;
            answer.accept(read.request(), read.index());
        }
    }
}
