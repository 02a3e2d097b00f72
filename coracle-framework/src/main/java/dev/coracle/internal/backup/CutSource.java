package dev.coracle.internal.backup;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.effects.leader.AddressBook;
import dev.coracle.internal.effects.leader.Control;
import dev.coracle.internal.effects.leader.ControlTask;
import dev.coracle.internal.effects.state.ChangeDetector;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.settings.Version;
import dev.coracle.internal.state.LogHolds;
import dev.coracle.node.Reply;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * One replica as a part of a {@link ConsistentBackup}: a snapshot, and the entries from there up to a mark. Thread-safe.
 *
 * @param required the version that the hosts require, which the group's own entries may not record
 * @param releaseFiles called once. Until then the replica's files stay, even if it is moved away or deleted
 */
public record CutSource(
        BackupSource snapshots,
        LogHolds holds,
        EffectState effects,
        ChangeDetector detector,
        Control control,
        Route route,
        NodeSlot node,
        Log log,
        AddressBook addresses,
        Supplier<Version> required,
        Runnable releaseFiles) {
    /** Reads applied entries from the range [low, high). Returns none if they are gone. */
    public interface Log {
        List<Entry> read(long low, long high, long maxBytes) throws StorageException;
    }

    /** Makes the group reach a mark, unless its effects have not begun. Succeeds when this replica has applied that. */
    void mark(long mark, long deadlineNanos, Reply<Long> reply) {
        ControlTask task = new ControlTask(ControlTask.Action.MARK, "", new EffectId(0, mark, 0), control);
        new Attempt<>(route, task, deadlineNanos, Replies.onDone(reply, status -> catchUp(deadlineNanos, reply)))
                .begin();
    }

    void catchUp(long deadlineNanos, Reply<Long> reply) {
        Objects.requireNonNull(node.get()).read(deadlineNanos, reply);
    }
}
