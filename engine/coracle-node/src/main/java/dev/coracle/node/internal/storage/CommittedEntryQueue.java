package dev.coracle.node.internal.storage;

import dev.coracle.raft.Check;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.Message;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Holds committed entries, in log order, until they may be applied. A configuration change, and all later entries, wait
 * until a commit index that covers the change is durable. Used only by the node's event loop.
 *
 * <p>This ensures that a restart never reverts the node to an older configuration. An older configuration may need
 * removed members for its quorum, so the node could wait forever for members that no longer exist.
 */
public final class CommittedEntryQueue {
    private final OutstandingWrites writes;
    private final ArrayDeque<Message.StorageApply> waiting = new ArrayDeque<>();

    /** Whether all entries, not only configuration changes, wait until their commit index is on disk. */
    private final boolean allWait;

    /** Returns how many entries of a batch may be applied now. The others wait. */
    private final ToIntFunction<List<Entry>> admission;

    public CommittedEntryQueue(OutstandingWrites writes, boolean allWait, ToIntFunction<List<Entry>> admission) {
        this.admission = admission;
        this.writes = writes;
        this.allWait = allWait;
    }

    public void add(Message.StorageApply committed) {
        long needed = neededCommit(committed);
        if (needed > writes.durableCommit()) {
            writes.addCommit(needed);
        }
        waiting.addLast(committed);
    }

    /** Removes and returns the next batch of entries that may be applied, or null if there is none. */
    public Message.@Nullable StorageApply poll() {
        Message.StorageApply next = waiting.peekFirst();
        if (next == null || neededCommit(next) > writes.durableCommit()) {
            return null;
        }
        List<Entry> entries = next.entries();
        int admitted = admission.applyAsInt(entries);
        if (admitted == 0) {
            return null;
        }
        waiting.removeFirst();
        if (admitted == entries.size()) {
            return next;
        }
        // The responses confirm the whole batch, so they stay with its last part.
        waiting.addFirst(
                new Message.StorageApply(next.from(), entries.subList(admitted, entries.size()), next.responses()));
        return new Message.StorageApply(next.from(), entries.subList(0, admitted), List.of());
    }

    /**
     * Tells whether a message is an {@code InstallSnapshot} that must be dropped, because a committed configuration
     * change has not been applied yet. Otherwise the Raft core would adopt the snapshot's configuration at once, and
     * later apply the older change on top of it. Dropping is safe, since the leader sends the snapshot again.
     */
    public boolean wouldBeOvertakenBy(Message message) {
        return message instanceof Message.InstallSnapshot && !waiting.isEmpty();
    }

    /**
     * Asserts that this queue is empty. Called when a snapshot from the leader replaces the log, because all earlier
     * committed entries must have been passed on by then.
     */
    public void requireNone() {
        Check.that(waiting.isEmpty(), "a snapshot overtakes committed entries");
    }

    /**
     * Returns the commit index that must be durable before the given entries may be applied, or 0 if they need not
     * wait. This is the index of the last configuration change among them. If {@code allWait} is set, it is the index
     * of the last entry.
     */
    private long neededCommit(Message.StorageApply committed) {
        List<Entry> entries = committed.entries();
        for (int i = entries.size() - 1; i >= 0; i--) {
            if (allWait || entries.get(i).type() != EntryType.NORMAL) {
                return entries.get(i).index();
            }
        }
        return 0;
    }
}
