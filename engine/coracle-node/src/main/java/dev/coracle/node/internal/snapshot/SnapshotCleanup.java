package dev.coracle.node.internal.snapshot;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.message.IncomingMessageQueue;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.node.internal.work.SnapshotWriterTask;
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
 * Decides which stored snapshots to delete: old ones, and those that were stored but never used. Used only by the
 * node's event loop.
 *
 * <p>This class also ensures that the Raft core receives an {@code InstallSnapshot} message only if the snapshot's data
 * still exists. If the same snapshot arrives twice and the core ignores the first message, the data may be deleted as
 * unused. The second message is therefore held back until a cleanup task has confirmed that the data exists.
 */
public final class SnapshotCleanup {
    private enum Presence {
        CERTAIN,
        UNCERTAIN,
        /** A cleanup task is currently checking whether the snapshot is still in the store. */
        BEING_CHECKED
    }

    private final int keptSnapshots;

    /** The snapshots whose metadata is in the log, or is about to be written to it. Purged snapshots are left out. */
    private final NavigableSet<EntryId> recorded =
            new TreeSet<>(Comparator.comparingLong(EntryId::index).thenComparingLong(EntryId::term));

    /**
     * The snapshots that were stored since the last cleanup. The next cleanup deletes them unless their metadata has
     * been written to the log.
     */
    private final Set<EntryId> stored = new LinkedHashSet<>();

    /**
     * The newest snapshot that the node uses, or null if no older snapshots need to be deleted. The next cleanup
     * deletes older snapshots until only {@code keptSnapshots} remain, including this one.
     */
    private @Nullable EntryId purgeUpTo;

    /** The highest index of any snapshot that was deleted because it was stored but never used. */
    private long discardedUpTo;

    /**
     * The next {@code InstallSnapshot} message for the Raft core, or null. {@code presence} tells whether that
     * snapshot's data is known to be in the store.
     */
    private Message.@Nullable InstallSnapshot waiting;

    private Presence presence = Presence.CERTAIN;
    private boolean underWay;

    public SnapshotCleanup(NodeSettings settings) {
        keptSnapshots = settings.keptSnapshots;
    }

    /**
     * Deletes the snapshots that an earlier run of this node stored but never recorded in the log. Called at startup,
     * before anything else uses the store.
     */
    public void recover(SnapshotStore store, long group, StoredLog log) throws StorageException {
        if (log.wasEmpty()) {
            // Delete nothing if the log is empty. The log may have been lost, in which case a stored snapshot may be
            // the only remaining copy of the data. Only the code that creates this node can know that the node is
            // really new, and delete such a snapshot safely.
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

    /**
     * Returns the next received {@code InstallSnapshot} message. Returns null if there is none, or if its snapshot is
     * not yet known to be stored.
     */
    public Message.@Nullable InstallSnapshot nextMessage(IncomingMessageQueue inbox) {
        while (waiting == null) {
            IncomingMessageQueue.ReceivedSnapshot received = inbox.pollSnapshot();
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

    /**
     * Registers a stored snapshot. The next cleanup deletes it unless its metadata has been written to the log by then.
     */
    void onStored(EntryId id) {
        stored.add(id);
    }

    /** Protects a snapshot from deletion, because its metadata is about to be written to the log. */
    public void onRecorded(EntryId id) {
        recorded.add(id);
    }

    /** Records that the node now relies on this snapshot, so that older ones may be purged. */
    void onInUse(EntryId id) {
        if (purgeUpTo == null || id.isAtLeast(purgeUpTo)) {
            purgeUpTo = id;
        }
    }

    boolean isDue() {
        return !underWay && (purgeUpTo != null || presence == Presence.UNCERTAIN || !stored.isEmpty());
    }

    /**
     * Starts a cleanup, and returns a task that says which snapshots to delete. If a snapshot's metadata is about to be
     * written to the log, call {@link #onRecorded} first. Otherwise the cleanup may delete that snapshot as unused.
     */
    SnapshotWriterTask.Clean begin() {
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
        SnapshotWriterTask.Clean work = new SnapshotWriterTask.Clean(unrecorded, purgeUpTo, wanted);
        stored.clear();
        purgeUpTo = null;
        presence = wanted == null ? Presence.CERTAIN : Presence.BEING_CHECKED;
        underWay = true;
        return work;
    }

    /**
     * Handles the result of a cleanup task. An {@code InstallSnapshot} message may be waiting for the task to check
     * that its snapshot is still stored. If the snapshot is gone, the message is dropped, and the leader sends the
     * snapshot again.
     */
    void finish(SnapshotWriterTask.Cleaned result) {
        underWay = false;
        if (presence == Presence.BEING_CHECKED) {
            presence = Presence.CERTAIN;
            waiting = result.found() ? waiting : null;
        }
    }
}
