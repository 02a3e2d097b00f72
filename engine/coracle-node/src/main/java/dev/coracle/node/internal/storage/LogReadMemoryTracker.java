package dev.coracle.node.internal.storage;

import dev.coracle.node.internal.base.NodeMemoryQuotas;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.transport.ByteBudget;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryFetch;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;

/**
 * Charges the entries that the Raft core reads from the {@link StoredLog} to the process-wide memory budgets. Entries
 * for the state machine are charged until they are applied. Entries read from disk for a follower are charged until the
 * follower acknowledges them. Used only by the node's event loop.
 *
 * <p>If a budget is exhausted, the read is deferred, and the Raft core is told that the entries are being loaded
 * asynchronously. The read stays in {@link #refused} until {@link #retry} makes the core repeat it.
 */
public final class LogReadMemoryTracker {
    /** The minimum size of a disk read, so that a tight budget does not cause one read per entry. */
    private static final int MIN_READ_BYTES = 32 << 10;

    private record Page(long to, long lastIndex, long bytes, long tick) {}

    private final NodeMemoryQuotas quotas;
    private final long largestEntryBytes;
    private final int electionTicks;

    // The batches of entries that are currently charged to a memory budget, oldest first. The batches in "applying" are
    // waiting to be applied. The batches in "sent" are waiting for a follower's acknowledgement.
    private final ArrayDeque<Page> applying = new ArrayDeque<>();
    private final ArrayDeque<Page> sent = new ArrayDeque<>();

    /**
     * The Raft core's reads of log entries that were deferred because the memory budget was exhausted. The key is the
     * ID of the follower that needs the entries, or {@code RawNode.APPLY_THREAD}.
     */
    private final Map<Long, EntryFetch> refused = new LinkedHashMap<>();

    /** Whether this node has released any budgeted memory since it last retried the deferred reads. */
    private boolean released;

    private long tick;

    public LogReadMemoryTracker(NodeSettings settings, NodeMemoryQuotas quotas) {
        this.quotas = quotas;
        this.largestEntryBytes = settings.largestEntryBytes();
        this.electionTicks = settings.electionTicks;
    }

    private ByteBudget.Share shareFor(long to) {
        return to == RawNode.APPLY_THREAD ? quotas.applying : quotas.catchUp;
    }

    /**
     * Returns the maximum total size of the entries that one read may return from the cache. A read for the state
     * machine may use only half of the available memory budget. The other half allows for the entries taking more
     * memory as Java objects than in encoded form.
     */
    long cachedBytes(EntryFetch fetch, long maxSize) {
        return fetch.to() == RawNode.APPLY_THREAD ? Math.min(maxSize, quotas.applying.room() / 2) : maxSize;
    }

    /**
     * Tries to reserve memory for entries that were read from the cache, and returns whether it succeeded. Only entries
     * for the state machine are charged. Sending cached entries to a follower takes no additional memory.
     */
    boolean tryLend(EntryFetch fetch, List<Entry> entries) {
        if (fetch.to() != RawNode.APPLY_THREAD || !quotas.areLimited()) {
            return true;
        }
        long bytes = StoredLog.size(entries);
        boolean taken = takeOrWait(fetch, bytes);
        if (taken) {
            add(fetch.to(), entries, bytes);
        }
        return taken;
    }

    /** Returns the maximum number of bytes for one disk read. */
    long readBytes(EntryFetch fetch, long maxSize) {
        return Math.min(maxSize, Math.max(MIN_READ_BYTES, shareFor(fetch.to()).room() / 2));
    }

    /**
     * Tries to reserve budget for a disk read, and returns whether it succeeded. If so, the caller must call
     * {@link #onRead} afterward.
     */
    boolean tryRead(EntryFetch fetch, long readBytes) {
        return takeOrWait(fetch, mostOf(readBytes));
    }

    /**
     * Returns the most bytes that a disk read with the limit {@code readBytes} can return. The result may exceed that
     * limit, because a read always returns at least one entry.
     */
    private long mostOf(long readBytes) {
        return Math.max(readBytes, largestEntryBytes);
    }

    /** Corrects the memory reservation made by {@link #tryRead}, now that the actual size of the entries is known. */
    void onRead(EntryFetch fetch, long readBytes, List<Entry> entries) {
        if (!quotas.areLimited()) {
            return;
        }
        ByteBudget.Share share = shareFor(fetch.to());
        if (!entries.isEmpty()) {
            long bytes = StoredLog.size(entries);
            share.take(bytes);
            add(fetch.to(), entries, bytes);
        }
        share.release(mostOf(readBytes));
        released = true;
    }

    private boolean takeOrWait(EntryFetch fetch, long bytes) {
        boolean taken = shareFor(fetch.to()).takeOrWait(bytes);
        if (!taken) {
            refused.put(fetch.to(), fetch);
        }
        return taken;
    }

    private void add(long to, List<Entry> entries, long bytes) {
        Page page = new Page(to, entries.get(entries.size() - 1).index(), bytes, tick);
        (to == RawNode.APPLY_THREAD ? applying : sent).addLast(page);
    }

    private void release(Page page) {
        shareFor(page.to()).release(page.bytes());
        released = true;
    }

    /**
     * Releases the memory budget of the entries that a follower has acknowledged in this message. If the message is a
     * rejection, the budget of all entries sent to that follower is released, because the Raft core will read them
     * again.
     */
    public void received(Message message) {
        if (!sent.isEmpty() && message instanceof Message.AppendReply reply) {
            for (int i = sent.size(); i > 0; i--) {
                Page page = sent.removeFirst();
                if (page.to() == reply.from() && (reply.reject() || page.lastIndex() <= reply.index())) {
                    release(page);
                } else {
                    sent.addLast(page);
                }
            }
        }
    }

    /**
     * Releases the memory charged for sent entries that are still unacknowledged after an election timeout. Passes the
     * ID of each affected follower to {@code silent}.
     */
    public void tick(LongConsumer silent) {
        tick++;
        while (!sent.isEmpty() && tick - sent.getFirst().tick() > electionTicks) {
            Page page = sent.removeFirst();
            release(page);
            silent.accept(page.to());
        }
    }

    /**
     * Releases the memory charged for entries that have been applied. If memory may now be available, makes the Raft
     * core retry its deferred reads.
     */
    public void retry(long applied, RawNode core) {
        while (!applying.isEmpty() && applying.getFirst().lastIndex() <= applied) {
            release(applying.removeFirst());
        }
        // Retry the deferred reads only if memory was released. Each retry gives the event loop new work from the Raft
        // core, so retrying unconditionally would keep the loop spinning.
        boolean mayHaveRoom = quotas.takeWoken() || released;
        released = false;
        if (mayHaveRoom && !refused.isEmpty()) {
            List<EntryFetch> again = List.copyOf(refused.values());
            refused.clear();
            for (EntryFetch fetch : again) {
                core.entriesFetched(fetch);
            }
        }
    }
}
