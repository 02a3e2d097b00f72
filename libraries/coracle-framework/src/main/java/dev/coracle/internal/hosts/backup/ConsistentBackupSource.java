package dev.coracle.internal.hosts.backup;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.management.backup.AppliedEntryReader;
import dev.coracle.internal.management.backup.BackupSource;
import dev.coracle.internal.requests.effects.MessageRecipientIdRecorder;
import dev.coracle.internal.requests.effects.OutboxAdminRequestHandler;
import dev.coracle.internal.requests.effects.OutboxAdminTask;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.machine.LogRetentionHolds;
import dev.coracle.node.Reply;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * The components of one replica that a {@link ConsistentBackupWriter} uses to read the replica's snapshot and later log
 * entries. Thread-safe.
 *
 * @param required supplies the minimum version that all hosts must run. The group's own log may not record this version
 * @param releaseFiles must be run exactly once, when the backup no longer needs the replica's files. Until then the
 *     files are kept, even if the replica is moved or deleted
 */
public record ConsistentBackupSource(
        BackupSource snapshots,
        LogRetentionHolds holds,
        EffectState effects,
        OutboxAdminRequestHandler control,
        LeaderRequestRouter route,
        DeferredRaftNodeReference node,
        AppliedEntryReader log,
        MessageRecipientIdRecorder addresses,
        Supplier<CompatibilityVersion> required,
        Runnable releaseFiles) {
    /**
     * Proposes a barrier entry, which marks where a backup of several groups ends in this group's log. {@code mark} is
     * the backup's barrier number. The entry changes nothing if the group has never used effects. Completes {@code
     * reply} when this replica has applied the entry.
     */
    void mark(long mark, long deadlineNanos, Reply<Long> reply) {
        OutboxAdminTask task = new OutboxAdminTask(OutboxAdminTask.Action.MARK, "", new EffectId(0, mark, 0), control);
        new RetryingRequest<>(
                        route,
                        task,
                        deadlineNanos,
                        ReplyCallbackFactory.onDone(reply, status -> catchUp(deadlineNanos, reply)))
                .begin();
    }

    void catchUp(long deadlineNanos, Reply<Long> reply) {
        Objects.requireNonNull(node.get()).read(deadlineNanos, reply);
    }
}
