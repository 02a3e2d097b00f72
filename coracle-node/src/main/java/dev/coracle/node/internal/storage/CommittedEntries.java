package dev.coracle.node.internal.storage;

import dev.coracle.raft.Check;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.Message;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Committed entries on their way to the applier, in the order of the log. A configuration change waits until the disk
 * knows that it is committed, and the entries behind it wait with it. The loop's.
 *
 * <p>Invariant: a configuration that was in force on a node is in force again after each of its restarts. Its operator
 * may have thrown away the disks of members that it no longer has; the older configuration, of which they were a part,
 * would wait for them for ever.
 */
public final class CommittedEntries {
    private final OutstandingWrites writes;
    private final ArrayDeque<Message.StorageApply> waiting = new ArrayDeque<>();

    public CommittedEntries(OutstandingWrites writes) {
        this.writes = writes;
    }

    public void add(Message.StorageApply committed) {
        long change = lastChange(committed);
        if (change > writes.durableCommit()) {
            writes.addCommit(change);
        }
        waiting.addLast(committed);
    }

    /** Takes the next ones that may be applied; null if there are none. */
    public Message.@Nullable StorageApply poll() {
        Message.StorageApply next = waiting.peekFirst();
        return next == null || lastChange(next) > writes.durableCommit() ? null : waiting.removeFirst();
    }

    /**
     * Tells whether a message is a snapshot that must be dropped; the leader sends it again. The core takes over a snapshot's
     * configuration at once, and would apply the older change that waits here on top of that.
     */
    public boolean wouldBeOvertakenBy(Message message) {
        return message instanceof Message.InstallSnapshot && !waiting.isEmpty();
    }

    /** Checks that nothing is left of what a leader's snapshot replaces. */
    public void requireNone() {
        Check.that(waiting.isEmpty(), "a snapshot overtakes committed entries");
    }

    /** The index of the last configuration change; 0 if there is none. */
    private static long lastChange(Message.StorageApply committed) {
        List<Entry> entries = committed.entries();
        for (int i = entries.size() - 1; i >= 0; i--) {
            if (entries.get(i).type() != EntryType.NORMAL) {
                return entries.get(i).index();
            }
        }
        return 0;
    }
}
