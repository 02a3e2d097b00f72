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
 * Counts entries that the {@link StoredLog} hands out against the host's budgets: those for the state machine until they
 * are applied, and those read from disk for a follower until it acknowledges them. Used only by the node's event loop.
 *
 * <p>Without room, the log tells the Raft core that the entries are being fetched. Invariant: each such refusal stays in
 * {@link #refused} until {@link #retry} makes the core ask again.
 */
public final class LentEntries {
    /** The least that is read from disk at once, so that a tight budget does not cause a read for each entry. */
    private static final int MIN_READ_BYTES = 32 << 10;

    private record Page(long to, long lastIndex, long bytes, long tick) {}

    private final Shares shares;
    private final long largestEntryBytes;
    private final int electionTicks;

    // Oldest first.
    private final ArrayDeque<Page> applying = new ArrayDeque<>();
    private final ArrayDeque<Page> sent = new ArrayDeque<>();

    /** The requests of the Raft core that found no room, by receiver. */
    private final Map<Long, EntryFetch> refused = new LinkedHashMap<>();

    /** Whether this node has released anything since the last retry. */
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

    /** Returns how much to take from the cache at once. Half of the room is left for the entries' overhead. */
    long cachedBytes(EntryFetch fetch, long maxSize) {
        return fetch.to() == RawNode.APPLY_THREAD ? Math.min(maxSize, shares.applying.room() / 2) : maxSize;
    }

    /** Takes room for cached entries, and returns whether there was any. A follower needs none: they are in memory. */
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

    /** Returns how much to read from disk at once. */
    long readBytes(EntryFetch fetch, long maxSize) {
        return Math.min(maxSize, Math.max(MIN_READ_BYTES, shareFor(fetch.to()).room() / 2));
    }

    /** Takes room for a read from disk, and returns whether there was any. {@link #onRead} must follow if so. */
    boolean tryRead(EntryFetch fetch, long readBytes) {
        return takeOrWait(fetch, mostOf(readBytes));
    }

    /** A read returns at least one entry, whose size is not known before. */
    private long mostOf(long readBytes) {
        return Math.max(readBytes, largestEntryBytes);
    }

    /** Replaces the room that {@link #tryRead} took by the size of what was read. */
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

    /** Releases the entries that a follower has stored. After a rejection the Raft core asks for all of them again. */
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

    /** Releases the entries that a follower has not acknowledged for an election timeout, and names that follower. */
    public void tick(LongConsumer silent) {
        tick++;
        while (!sent.isEmpty() && tick - sent.getFirst().tick() > electionTicks) {
            Page page = sent.removeFirst();
            release(page);
            silent.accept(page.to());
        }
    }

    /** Releases the applied entries, and makes the Raft core repeat the refused requests if there may be room now. */
    public void retry(long applied, RawNode core) {
        while (!applying.isEmpty() && applying.getFirst().lastIndex() <= applied) {
            release(applying.removeFirst());
        }
        // A retry in every turn would keep the loop busy, since it makes the core produce output.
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
