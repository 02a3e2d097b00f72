package dev.coracle.node.internal.storage;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.Shares;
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
public final class LentEntries {
    /** The minimum size of a disk read, so that a tight budget does not cause one read per entry. */
    private static final int MIN_READ_BYTES = 32 << 10;

    private record Page(long to, long lastIndex, long bytes, long tick) {}

    private final Shares shares;
    private final long largestEntryBytes;
    private final int electionTicks;

    // The batches of entries that are currently charged to a memory budget, oldest first. "applying" holds those for
    // the state machine, and "sent" those for followers.
    private final ArrayDeque<Page> applying = new ArrayDeque<>();
    private final ArrayDeque<Page> sent = new ArrayDeque<>();

    /** The Raft core's requests for entries that were refused because the budget was exhausted, by receiver. */
    private final Map<Long, EntryFetch> refused = new LinkedHashMap<>();

    /** Whether this node has released any budgeted memory since it last retried the deferred reads. */
    private boolean released;

    private long tick;

    public LentEntries(NodeSettings settings, Shares shares) {
        this.shares = shares;
        this.largestEntryBytes = settings.largestEntryBytes();
        this.electionTicks = settings.electionTicks;
    }

    private ByteBudget.Share shareFor(long to) {
        return to == RawNode.APPLY_THREAD ? shares.applying : shares.catchUp;
    }

    /**
     * Returns the maximum size of the entries that one read may return from the cache. A read for the state machine is
     * limited to half of the available memory budget, to allow for the per-entry object overhead.
     */
    long cachedBytes(EntryFetch fetch, long maxSize) {
        return fetch.to() == RawNode.APPLY_THREAD ? Math.min(maxSize, shares.applying.room() / 2) : maxSize;
    }

    /**
     * Tries to reserve budget for cached entries, and returns whether it succeeded. Entries for a follower need no
     * budget, because they are already in memory.
     */
    boolean tryLend(EntryFetch fetch, List<Entry> entries) {
        if (fetch.to() != RawNode.APPLY_THREAD || !shares.areLimited()) {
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
     * Returns the maximum size of a read's result. A read returns at least one entry, even if that entry exceeds
     * {@code readBytes}.
     */
    private long mostOf(long readBytes) {
        return Math.max(readBytes, largestEntryBytes);
    }

    /** Adjusts the budget that {@link #tryRead} reserved to the actual size of the entries read. */
    void onRead(EntryFetch fetch, long readBytes, List<Entry> entries) {
        if (!shares.areLimited()) {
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
     * Releases the budget of entries that a follower has not acknowledged for an election timeout, and passes that
     * follower's ID to {@code silent}.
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
     * Releases the budget of applied entries, and makes the Raft core retry the refused requests if budget may now be
     * available.
     */
    public void retry(long applied, RawNode core) {
        while (!applying.isEmpty() && applying.getFirst().lastIndex() <= applied) {
            release(applying.removeFirst());
        }
        // Retry only if budget was released. A retry makes the Raft core produce output, so retrying in every iteration
        // would keep the event loop spinning.
        boolean mayHaveRoom = shares.takeWoken() || released;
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
