package dev.coracle.internal.management.backup;

import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.SnapshotMetadata;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Provides the data for a backup of a running member. It takes a snapshot that covers all acknowledged commands, and
 * opens the snapshot for reading.
 */
public final class BackupSource implements AutoCloseable {
    public static final String NO_BACKUPS = "a cluster of raft-rs's dialect has no backups";

    /**
     * The maximum number of attempts to take and open a snapshot. Opening can fail because a newer snapshot has purged
     * the one that was just taken.
     */
    private static final int MAX_TRIES = 5;

    /** Opens a snapshot of this member. */
    public interface Opener {
        SnapshotStore.Source open(SnapshotMetadata snapshot) throws StorageException;
    }

    /** The header and the open snapshot of a backup. The recipient must close the source. */
    public record Opened(BackupHeader head, SnapshotStore.Source source) {}

    private final SnapshotTaker snapshots;
    private final Opener opener;
    private final Supplier<WriterSchema> schema;
    private final GroupMemberIdentity identity;
    private final Supplier<String> address;
    private final Clock clock;
    private final World.Worker worker;

    /**
     * The pending tasks that open snapshots. They are kept here because the worker discards its own queue when it is
     * closed, but each task's caller must still get a response.
     */
    private final Queue<Runnable> pendingOpens = new ConcurrentLinkedQueue<>();

    private volatile boolean closed;

    public BackupSource(
            SnapshotTaker snapshots,
            Opener opener,
            Supplier<WriterSchema> schema,
            GroupMemberIdentity identity,
            Supplier<String> address,
            Clock clock,
            World.Worker worker) {
        this.snapshots = snapshots;
        this.opener = opener;
        this.schema = schema;
        this.identity = identity;
        this.address = address;
        this.clock = clock;
        this.worker = worker;
    }

    /**
     * Starts a backup. Exactly one of the two callbacks is called, and success is reported on the worker thread.
     *
     * @param unreadable called if no snapshot can be opened
     */
    public void open(long deadlineNanos, Reply<Opened> reply, Consumer<StorageException> unreadable) {
        if (identity.dialect() == Dialect.NATIVE) {
            open(deadlineNanos, MAX_TRIES, reply, unreadable);
        } else {
            reply.failed(ReplyCallbackFactory.refused(NO_BACKUPS));
        }
    }

    private void open(long deadlineNanos, int tries, Reply<Opened> reply, Consumer<StorageException> unreadable) {
        Consumer<StorageException> retry =
                tries > 1 ? e -> open(deadlineNanos, tries - 1, reply, unreadable) : unreadable;
        snapshots.takeComplete(deadlineNanos, ReplyCallbackFactory.onDone(reply, snapshot -> {
            pendingOpens.add(() -> open(snapshot, reply, retry));
            worker.execute(this::drain);
            if (closed) {
                drain();
            }
        }));
    }

    private void open(SnapshotMetadata snapshot, Reply<Opened> reply, Consumer<StorageException> unreadable) {
        if (closed) {
            reply.failed(ReplyCallbackFactory.failure(Failure.Kind.STOPPED, "the member has stopped"));
            return;
        }
        try {
            SnapshotStore.Source source = opener.open(snapshot);
            BackupHeader head = BackupHeader.of(
                    clock.timeMillis(), identity, address.get(), snapshot, source.size(), snapshot.index());
            reply.done(new Opened(head.withSchema(schema()), source));
        } catch (StorageException e) {
            unreadable.accept(e);
        }
    }

    WriterSchema schema() {
        return schema.get();
    }

    private void drain() {
        for (Runnable task = pendingOpens.poll(); task != null; task = pendingOpens.poll()) {
            task.run();
        }
    }

    @Override
    public void close() {
        closed = true;
        worker.close();
        drain();
    }
}
