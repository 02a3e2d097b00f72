package dev.coracle.contracts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.Transport;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Message;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Records everything that a transport delivers. After {@link #fill}, it refuses messages as a full queue would. */
public final class RecordingInbound implements Transport.Inbound {
    /** The context that marks a heartbeat as a connectivity probe. */
    public static final Bytes GREETING = Bytes.of((byte) 'h', (byte) 'i');

    /** The maximum time that a test waits for an expected event. */
    public static final long PATIENCE_SECONDS = 30;

    /** The outcome of a snapshot transfer, as reported by the transport. */
    public record SnapshotResult(long peer, boolean failed) {}

    /** A note, which is a small non-Raft message between members. */
    public record Note(long group, long from, String text) {}

    /** The received connectivity probes, which tests send until a connection is established. */
    public final BlockingQueue<Message> greetings = new LinkedBlockingQueue<>();

    /** The received Raft messages, except connectivity probes. */
    public final BlockingQueue<Message> messages = new LinkedBlockingQueue<>();

    /** The auxiliary, non-Raft messages (notes) that this node has received from its peers. */
    public final BlockingQueue<Note> notes = new LinkedBlockingQueue<>();

    /** Peers that could not be reached. */
    public final BlockingQueue<Long> unreachable = new LinkedBlockingQueue<>();

    /** The IDs of the peers that refused a new connection after their previous connection had closed. */
    public final BlockingQueue<Long> refusing = new LinkedBlockingQueue<>();

    /** The outcomes of outgoing snapshot transfers. */
    public final BlockingQueue<SnapshotResult> snapshots = new LinkedBlockingQueue<>();

    private volatile boolean full;
    private volatile CountDownLatch refusals = new CountDownLatch(1);

    @Override
    public boolean offer(long group, Message message) {
        if (full) {
            refusals.countDown();
            return false;
        }
        return (message.context().equals(GREETING) ? greetings : messages).add(message);
    }

    @Override
    public void offerNote(long group, long from, byte[] note) {
        notes.add(new Note(group, from, new String(note, StandardCharsets.UTF_8)));
    }

    @Override
    public void unreachable(long group, long peer) {
        unreachable.add(peer);
    }

    @Override
    public void connectionRefused(long group, long peer) {
        refusing.add(peer);
    }

    @Override
    public void snapshotStatus(long group, long peer, boolean failed) {
        snapshots.add(new SnapshotResult(peer, failed));
    }

    /** Starts refusing all messages, as if the queue were full. */
    public void fill() {
        refusals = new CountDownLatch(3);
        full = true;
    }

    /** Waits until three deliveries have been refused. */
    public void awaitRefusals() throws InterruptedException {
        assertThat(refusals.await(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
    }

    /** Starts accepting messages again. */
    public void makeRoom() {
        full = false;
    }

    /** Waits for the next message, and returns it. */
    public Message next() throws InterruptedException {
        return next(messages);
    }

    /** Waits for the next element of a queue, and returns it. Fails the test on a timeout. */
    public static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
        T value = queue.poll(PATIENCE_SECONDS, TimeUnit.SECONDS);
        assertThat(value).as("nothing came within %d s", PATIENCE_SECONDS).isNotNull();
        return value;
    }
}
