package dev.coracle.node.internal.message;

import dev.coracle.node.HeartbeatNotes;
import dev.coracle.node.Transport;
import dev.coracle.node.internal.base.NodeLifecycle;
import dev.coracle.node.internal.base.NodeLogging;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.SingleConsumerQueues;
import dev.coracle.node.transport.ByteBudget;
import dev.coracle.raft.Entry;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import org.jctools.queues.atomic.MpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The queue in which received messages wait for the event loop. It is bounded in count and in bytes, and asks the
 * transport to pause when it is full. Invalid messages are refused here, so that no input from the network can break an
 * invariant of the Raft core.
 */
public final class IncomingMessageQueue implements Transport.Inbound {
    private static final Logger LOGGER = LoggerFactory.getLogger(NodeLogging.NAME);
    /** The bytes that each queued message counts towards the inbox's size limit, in addition to its entries. */
    private static final int OVERHEAD_BYTES = 128;
    /** The maximum number of senders for which data attached to heartbeats is buffered. */
    private static final int MAX_NOTES = 64;

    /**
     * The maximum number of waiting {@code InstallSnapshot} messages. A transport receives only a few snapshots at
     * once.
     */
    private static final int MAX_SNAPSHOTS = 64;

    /**
     * While fewer than this many messages are queued, a message without entries is accepted even if the host's memory
     * budget is exhausted.
     */
    private static final int GUARANTEED_MESSAGES = 256;

    /**
     * An {@code InstallSnapshot} message whose snapshot data the transport has already stored. If {@code refused} is
     * true, the message is invalid: the Raft core must not see it, and the data must be deleted.
     */
    public record ReceivedSnapshot(Message.InstallSnapshot message, boolean refused) {}

    private final long group;
    private final long id;
    private final long maxBytes;
    private final NodeLifecycle lifecycle;
    private final Queue<Message> messages;
    private final ByteBudget.Share share;

    /**
     * The total size of the entry-carrying messages that were removed from the queue since the last call of
     * {@link #takePolledBytes}.
     */
    private long polledBytes;

    /**
     * The received {@code InstallSnapshot} messages. They have their own queue, so that they are accepted even if the
     * queue of ordinary messages is full. Rejecting one would waste the transfer, and leave snapshot data in the store
     * that the node does not know about.
     */
    private final MpscAtomicArrayQueue<ReceivedSnapshot> snapshots = new MpscAtomicArrayQueue<>(MAX_SNAPSHOTS);

    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong refused = new AtomicLong();

    /**
     * The transport's latest report that a peer is unreachable, by peer ID. Likewise, {@code snapshotStatus} holds the
     * latest result of a snapshot transfer to each peer.
     *
     * <p>Both kinds of report bypass the bounded message queue, because losing a report could stall replication. For
     * example, a leader sends a peer no entries until it learns how the snapshot transfer ended. Both maps are sorted
     * so that simulations are deterministic.
     */
    private final ConcurrentSkipListMap<Long, Message> unreachable = new ConcurrentSkipListMap<>();

    private final ConcurrentSkipListMap<Long, Message> snapshotStatus = new ConcurrentSkipListMap<>();

    /** The peers that have refused a connection since the event loop last checked. */
    private final ConcurrentSkipListSet<Long> refusals = new ConcurrentSkipListSet<>();

    /** The data that each peer last attached to a heartbeat or heartbeat reply. Newer data replaces older data. */
    private final ConcurrentSkipListMap<Long, byte[]> notes = new ConcurrentSkipListMap<>();

    /**
     * Whether anything other than a Raft message has arrived since the event loop last checked: application data from a
     * heartbeat, or a report such as an unreachable peer or a refused connection.
     */
    private volatile boolean hasEvents;

    private volatile Runnable wakeUp = () -> {};
    private volatile Runnable help = () -> {};

    public IncomingMessageQueue(NodeSettings settings, ByteBudget.Share share, NodeLifecycle lifecycle) {
        this.share = share;
        this.group = settings.group;
        this.id = settings.id;
        this.maxBytes = settings.maxInboundBytes;
        this.lifecycle = lifecycle;
        this.messages = SingleConsumerQueues.bounded(settings.inboundCapacity);
    }

    public void onWork(Runnable newWakeUp, Runnable newHelp) {
        wakeUp = newWakeUp;
        help = newHelp;
    }

    @Override
    public boolean offer(long messageGroup, Message message) {
        boolean taken = take(messageGroup, message);
        help.run();
        return taken;
    }

    @Override
    public int offer(long messageGroup, List<Message> offered) {
        int count = 0;
        while (count < offered.size() && take(messageGroup, offered.get(count))) {
            count++;
        }
        help.run();
        return count;
    }

    /** Reports a stored snapshot that the node must delete. If the queue is full, the next start deletes it. */
    public void discard(Message.InstallSnapshot message) {
        var unused = snapshots.offer(new ReceivedSnapshot(message, true));
        help.run();
    }

    private boolean take(long messageGroup, Message message) {
        String fault = fault(messageGroup, message);
        if (fault != null) {
            refused.incrementAndGet();
            LOGGER.warn("node {} refuses {} from {}: {}", id, message.type(), message.from(), fault);
        }
        if (lifecycle.hasStopped()) {
            return true;
        }
        if (message instanceof Message.InstallSnapshot install
                && messageGroup == group
                && !install.snapshot().isEmpty()) {
            return snapshots.offer(new ReceivedSnapshot(install, fault != null));
        }
        if (fault != null) {
            return true;
        }
        int size = size(message);
        // A single message always fits into an empty inbox, however large it is.
        if (bytes.get() != 0 && bytes.get() + size > maxBytes) {
            return false;
        }
        if (!share.tryTake(size)) {
            if (!message.entries().isEmpty() || messages.size() >= GUARANTEED_MESSAGES) {
                // The shared memory budget is exhausted, so drop the message but report it as accepted. Returning false
                // would pause the connection and delay the heartbeats behind this message. The leader will resend the
                // entries.
                return true;
            }
            share.take(size);
        }
        bytes.addAndGet(size);
        boolean queued = false;
        try {
            queued = messages.offer(message);
        } finally {
            // Release the reserved bytes if the message was not queued, which includes an OutOfMemoryError while the
            // queue grows.
            if (!queued) {
                bytes.addAndGet(-size);
                share.release(size);
            }
        }
        return queued;
    }

    @Override
    public void unreachable(long messageGroup, long peer) {
        if (messageGroup == group) {
            unreachable.put(peer, new Message.Unreachable(peer));
            announce(wakeUp);
        }
    }

    @Override
    public void connectionRefused(long messageGroup, long peer) {
        if (messageGroup == group) {
            refusals.add(peer);
            announce(wakeUp);
        }
    }

    @Override
    public void snapshotStatus(long messageGroup, long peer, boolean failed) {
        if (messageGroup == group) {
            snapshotStatus.put(peer, new Message.SnapshotStatus(peer, failed));
            announce(wakeUp);
        }
    }

    @Override
    public void offerNote(long messageGroup, long from, byte[] note) {
        boolean valid = messageGroup == group && from != id && note.length <= HeartbeatNotes.MOST_BYTES;
        // Limit the number of senders, so that nodes outside the cluster cannot make this map grow without bound.
        if (valid && (notes.size() < MAX_NOTES || notes.containsKey(from))) {
            notes.put(from, note);
            announce(help);
        }
    }

    private void announce(Runnable signal) {
        hasEvents = true;
        signal.run();
    }

    /**
     * Checks whether anything other than a Raft message has arrived since the last call. If so, the event loop must
     * call {@code pollNote}, {@code pollReport} and {@code pollRefusal}.
     */
    public boolean takeHasEvents() {
        boolean any = hasEvents;
        if (any) {
            hasEvents = false;
        }
        return any;
    }

    /**
     * Removes and returns a peer's id and the data that it attached to a heartbeat, or null if none is waiting. Only
     * the event loop calls this.
     */
    public Map.@Nullable Entry<Long, byte[]> pollNote() {
        return notes.pollFirstEntry();
    }

    /** Removes and returns the next message, or null if there is none. Only the event loop calls this. */
    @Nullable
    public Message poll() {
        Message message = messages.poll();
        if (message != null) {
            int size = size(message);
            bytes.addAndGet(-size);
            if (message.entries().isEmpty()) {
                share.release(size);
            } else {
                polledBytes += size;
            }
        }
        return message;
    }

    /**
     * Returns the size of the entries polled since the last call. Those bytes still count against the shared memory
     * budget, and the caller must release them once the entries are written to disk. Only the event loop calls this.
     */
    public long takePolledBytes() {
        long polled = polledBytes;
        polledBytes = 0;
        return polled;
    }

    /** Drops the queued messages, because the node has stopped. Only the event loop calls this. */
    public void clear() {
        messages.clear();
    }

    /** Removes and returns the next received snapshot, or null if there is none. Only the event loop calls this. */
    @Nullable
    public ReceivedSnapshot pollSnapshot() {
        return snapshots.poll();
    }

    /**
     * Removes and returns a report of a finished snapshot transfer or an unreachable peer, or null if there is none.
     * Only the event loop calls this.
     */
    @Nullable
    public Message pollReport() {
        Map.Entry<Long, Message> report = snapshotStatus.pollFirstEntry();
        if (report == null) {
            report = unreachable.pollFirstEntry();
        }
        return report == null ? null : report.getValue();
    }

    /**
     * Removes and returns the id of a peer that has refused a connection, or null if there is none. Only the event loop
     * calls this.
     */
    @Nullable
    public Long pollRefusal() {
        return refusals.pollFirst();
    }

    /** Returns the number of messages that were refused as invalid. */
    public long refused() {
        return refused.get();
    }

    private @Nullable String fault(long messageGroup, Message message) {
        if (messageGroup != group) {
            return "it is for group " + messageGroup + ", this is group " + group;
        }
        if (message.type().isLocal()) {
            return "the type is local to a node";
        }
        if (message.to() != id) {
            return "it is for node " + Long.toUnsignedString(message.to());
        }
        long from = message.from();
        if (from == RawNode.NONE || from == RawNode.APPEND_THREAD || from == RawNode.APPLY_THREAD || from == id) {
            return "no other node has the id of its sender";
        }
        // The Raft core does not check the term of a message with term 0. So allow term 0 only for proposals and
        // ReadIndex requests, which followers forward without a term.
        if (message.term() == 0 && !(message instanceof Message.Propose) && !(message instanceof Message.ReadIndex)) {
            return "term: 0 is not a valid term";
        }
        if (message instanceof Message.Propose propose && propose.entries().isEmpty()) {
            return "it proposes nothing";
        }
        if (message instanceof Message.Append append) {
            return faultOfEntries(append);
        }
        if (message instanceof Message.InstallSnapshot install
                && install.snapshot().isEmpty()) {
            return "the snapshot is empty";
        }
        return null;
    }

    private static @Nullable String faultOfEntries(Message.Append append) {
        long index = append.index();
        long term = append.logTerm();
        if (index < 0) {
            return "index: " + index + " must not be negative";
        }
        List<Entry> entries = append.entries();
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            if (entry.index() != index + 1) {
                return "index: entry " + entry.index() + " must follow " + index;
            }
            if (entry.term() < term || entry.term() > append.term()) {
                return "term: entry " + entry.index() + " has " + entry.term() + ", which must be between " + term
                        + " and " + append.term();
            }
            index = entry.index();
            term = entry.term();
        }
        return null;
    }

    private static int size(Message message) {
        long size = OVERHEAD_BYTES;
        List<Entry> entries = message.entries();
        for (int i = 0; i < entries.size(); i++) {
            size += entries.get(i).encodedSize();
        }
        return (int) Math.min(size, Integer.MAX_VALUE);
    }
}
