package dev.coracle.internal.member;

import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.World;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.future.CallbackDispatcher;
import dev.coracle.internal.future.StopFuture;
import dev.coracle.internal.local.Lifecycle;
import dev.coracle.internal.request.RequestTimer;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.world.Waits;
import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import dev.coracle.raft.RawNode;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a member holds from the first moment of its start, before its id is known: the locked directory, workers and
 * listeners. Releases them in order when the member stops, or its start fails.
 */
final class MemberResources {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    final Lifecycle lifecycle = new Lifecycle(this::beginShutDown);
    final DataDirectory directory;
    final Timing timing;
    final CallbackDispatcher callbacks;
    final StopFuture stoppedForApplication;
    final RequestTimer timer;

    /** Runs short tasks that may wait for the disk, so that the node's threads do not. */
    final World.Worker worker;

    final World.Worker backupWorker;
    final ListenerNotifier listeners;
    private final World.Threads threads;
    private volatile long id;

    /** Closed in this order, before the directory is unlocked. */
    private volatile List<AutoCloseable> parts;

    MemberResources(Settings<?, ?, ?> settings, World world) throws StartException, StorageException {
        directory = open(settings, world.disk());
        threads = world.threads();
        timing = Timing.of(settings, world.clock());
        callbacks = new CallbackDispatcher(threads, settings.callbackExecutor);
        stoppedForApplication = new StopFuture(callbacks);
        Path name = directory.path().getFileName();
        timer = new RequestTimer(threads.worker("coracle-timer-" + name, lifecycle::fail));
        worker = threads.worker("coracle-worker-" + name, lifecycle::fail);
        backupWorker = threads.worker("coracle-backup-" + name);
        listeners = new ListenerNotifier(
                lifecycle, worker, timing, settings.listeners, threads, "coracle-listener-" + name);
        parts = List.of(worker, backupWorker);
    }

    /** Opens and locks the directory of a member. */
    private static DataDirectory open(Settings<?, ?, ?> settings, Disk disk) throws StartException, StorageException {
        Path path = settings.dataDirectory;
        if (path == null) {
            return DataDirectory.inMemory();
        }
        return settings.logStore == null ? DataDirectory.open(disk, path) : DataDirectory.openWithOtherLog(disk, path);
    }

    /** Sets what is closed at the stop of the assembled member, in order. That must include both workers. */
    void closeAtStop(long memberId, List<AutoCloseable> assembled) {
        id = memberId;
        parts = assembled;
    }

    /** Stops the member, and waits until it is down. */
    void close(String why) {
        lifecycle.stop(new StopReason(StopReason.Kind.CLOSED, why, null));
        awaitStopped();
    }

    void awaitStopped() {
        Waits.uninterruptibly(threads, lifecycle.stopped());
    }

    /** Returns at once, unless there is no memory for another thread. */
    private void beginShutDown(StopReason why) {
        try {
            if (why.kind() == StopReason.Kind.FAILED) {
                LOG.error("{} stops: {}", Ids.nameOf(id), why.text());
            } else if (id != RawNode.NONE) {
                LOG.info("{} stops: {}", Ids.nameOf(id), why.text());
            }
            listeners.changed();
            threads.runToEnd("coracle-stop-" + Long.toUnsignedString(id), () -> shutDown(why));
        } catch (OutOfMemoryError e) {
            shutDown(why);
        }
    }

    private void shutDown(StopReason why) {
        try {
            // No iterator: the member may be stopping because memory has run out.
            for (int i = 0; i < parts.size(); i++) {
                closeQuietly(parts.get(i), why);
            }
        } finally {
            // Whatever failed before: as long as it is locked, no other node of this process can have it.
            directory.close();
            closeQuietly(timer, why);
            reportEnd(why);
        }
    }

    private void reportEnd(StopReason why) {
        stoppedForApplication.publish(why);
        try {
            lifecycle.stopped().complete(why);
            listeners.changed();
        } finally {
            // Last, since callbacks may block. On this thread, since there may be no memory to hand them over.
            stoppedForApplication.settle();
        }
    }

    private static void closeQuietly(AutoCloseable part, StopReason why) {

        try {
            part.close();
        } catch (Exception | OutOfMemoryError e) {
            // A log that failed says so once more; after anything else it is news.
            if (why.kind() != StopReason.Kind.FAILED) {
                LOG.warn("while stopping: {}", e.toString());
            }
        }
    }
}
