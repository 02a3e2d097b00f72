package dev.coracle.node.internal.snapshot;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.message.Inbox;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.node.internal.work.SnapshotWork;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.Message;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides which stored snapshots are deleted: those that the log does not record, and old ones. Used only by the loop.
 *
 * <p>Invariant: the core sees a snapshot's message only if that snapshot is in the store and no deletion of it is under way.
 * Two transfers may store the same snapshot, so the deletion that follows the first message may hit the data of the second.
 * A message to which that may have happened waits here until the snapshot writer has looked.
 */
public final class SnapshotCleanup {
    private enum Presence {
        CERTAIN,
        UNCERTAIN,
        /** The cleaning under way looks for it. */
        BEING_CHECKED
    }

    private final int keptSnapshots;

    /** The snapshots that are in the log or on their way there, and have not been purged. */
    private final NavigableSet<EntryId> recorded =
            new TreeSet<>(Comparator.comparingLong(EntryId::index).thenComparingLong(EntryId::term));

    /** The snapshots that were stored since the last cleaning. */
    private final Set<EntryId> stored = new LinkedHashSet<>();

    /** The snapshot up to which the next cleaning purges; null if it purges nothing. */
    private @Nullable EntryId purgeUpTo;

    /** The highest index of a snapshot that was deleted without a record. */
    private long discardedUpTo;

    /** The message that is next, and what is known of its snapshot. */
    private Message.@Nullable InstallSnapshot waiting;

    private Presence presence = Presence.CERTAIN;
    private boolean underWay;

    public SnapshotCleanup(NodeSettings settings) {
        keptSnapshots = settings.keptSnapshots;
    }

    /** Deletes what an earlier run has stored and not recorded. Called before any agent or transport uses the store. */
    public void recover(SnapshotStore store, long group, StoredLog log) throws StorageException {
        if (log.recoveredState().isEmpty()) {
            // Nobody sends a snapshot to a node without a term. If there is one, the log was lost and it may be all
            // that is left.
            return;
        }
        for (EntryId id : store.list(group)) {
            if (id.index() > log.snapshotMetadata().index()) {
                store.delete(group, id);
            } else {
                recorded.add(id);
            }
        }
    }

    /** The next message of a snapshot that the core may see now; null if there is none. */
    public Message.@Nullable InstallSnapshot nextMessage(Inbox inbox) {
        while (waiting == null) {
            Inbox.ReceivedSnapshot received = inbox.pollSnapshot();
            if (received == null) {
                return null;
            }
            EntryId id = idOf(received.message());
            if (received.refused()) {
                onStored(id);
            } else {
                waiting = received.message();
                presence = id.index() > discardedUpTo || recorded.contains(id) ? Presence.CERTAIN : Presence.UNCERTAIN;
            }
        }
        if (presence != Presence.CERTAIN) {
            return null;
        }
        Message.InstallSnapshot next = waiting;
        waiting = null;
        onStored(idOf(next));
        return next;
    }

    private static EntryId idOf(Message.InstallSnapshot message) {
        return message.snapshot().metadata().id();
    }

    /** Notes a snapshot that the next cleaning deletes, unless it is recorded by then. */
    void onStored(EntryId id) {
        stored.add(id);
    }

    /** Notes that the record of a snapshot is on its way into the log. */
    public void onRecorded(EntryId id) {
        recorded.add(id);
    }

    /** Notes that older snapshots are no longer needed. */
    void onInUse(EntryId id) {
        if (purgeUpTo == null || id.isAtLeast(purgeUpTo)) {
            purgeUpTo = id;
        }
    }

    boolean isDue() {
        return !underWay && (purgeUpTo != null || presence == Presence.UNCERTAIN || !stored.isEmpty());
    }

    /** Begins a cleaning. Every snapshot that is still to be recorded must have been passed to {@link #onRecorded}. */
    SnapshotWork.Clean begin() {
        EntryId wanted = waiting == null ? null : idOf(waiting);
        List<EntryId> unrecorded = stored.stream()
                .filter(id -> !recorded.contains(id) && !id.equals(wanted))
                .toList();
        unrecorded.forEach(id -> discardedUpTo = Math.max(discardedUpTo, id.index()));
        if (purgeUpTo != null) {
            NavigableSet<EntryId> old = recorded.headSet(purgeUpTo, true);
            while (old.size() > keptSnapshots) {
                old.pollFirst();
            }
        }
        SnapshotWork.Clean work = new SnapshotWork.Clean(unrecorded, purgeUpTo, wanted);
        stored.clear();
        purgeUpTo = null;
        presence = wanted == null ? Presence.CERTAIN : Presence.BEING_CHECKED;
        underWay = true;
        return work;
    }

    /** Ends a cleaning. A message whose snapshot is gone is dropped, and the leader sends both again. */
    void finish(SnapshotWork.Cleaned result) {
        underWay = false;
        if (presence == Presence.BEING_CHECKED) {
            presence = Presence.CERTAIN;
            waiting = result.found() ? waiting : null;
        }
    }
}
