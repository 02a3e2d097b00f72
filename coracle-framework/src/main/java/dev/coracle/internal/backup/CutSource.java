package dev.coracle.internal.backup;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.effects.leader.AddressBook;
import dev.coracle.internal.effects.leader.Control;
import dev.coracle.internal.effects.leader.ControlTask;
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
 * The components of one replica that a {@link ConsistentBackup} needs in order to read a snapshot and the following
 * entries up to a barrier. Thread-safe.
 *
 * @param required supplies the version that the hosts require, which the group's own log may not record
 * @param releaseFiles must be called once; until then the replica's files are kept, even if the replica is moved or
 *     deleted
 */
public record CutSource(
        BackupSource snapshots,
        LogHolds holds,
        EffectState effects,
        Control control,
        Route route,
        NodeSlot node,
        Log log,
        AddressBook addresses,
        Supplier<Version> required,
        Runnable releaseFiles) {
    /**
     * Reads applied entries in the range [low, high). Returns an empty list if the entries are no longer in the log.
     */
    public interface Log {
        List<Entry> read(long low, long high, long maxBytes) throws StorageException;
    }

    /**
     * Advances the group to a backup barrier, unless the group has not started to use effects. Completes {@code reply}
     * when this replica has applied the change.
     */
    void mark(long mark, long deadlineNanos, Reply<Long> reply) {
        ControlTask task = new ControlTask(ControlTask.Action.MARK, "", new EffectId(0, mark, 0), control);
        new Attempt<>(route, task, deadlineNanos, Replies.onDone(reply, status -> catchUp(deadlineNanos, reply)))
                .begin();
    }

    void catchUp(long deadlineNanos, Reply<Long> reply) {
        Objects.requireNonNull(node.get()).read(deadlineNanos, reply);
    }
}
