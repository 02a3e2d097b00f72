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
 * The resources that a member acquires before its id is known: the locked directory, the workers and the listeners.
 * They are released in order when the member stops or its start fails.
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
    private final StopCallbacks stopCallbacks = new StopCallbacks();
    private volatile long id;

    /** Closed in this order, before the directory is unlocked. */
    private volatile List<AutoCloseable> parts;

    MemberResources(Settings<?, ?, ?> settings, World world) throws StartException, StorageException {
        directory = open(settings, world.disk());
        try {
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
        } catch (RuntimeException | Error e) {
            directory.close();
            throw e;
        }
    }

    /** Opens and locks the directory of a member. */
    private static DataDirectory open(Settings<?, ?, ?> settings, Disk disk) throws StartException, StorageException {
        Path path = settings.dataDirectory;
        if (path == null) {
            return DataDirectory.inMemory();
        }
        return settings.logStore == null ? DataDirectory.open(disk, path) : DataDirectory.openWithOtherLog(disk, path);
    }

    /** Sets the components to close at shutdown, in order. Closing them must close both workers. */
    void closeAtStop(long memberId, List<AutoCloseable> assembled) {
        id = memberId;
        parts = assembled;
    }

    /** Stops the member, and waits until it is down and the application has cleaned up. */
    void close(String reason) {
        lifecycle.stop(new StopReason(StopReason.Kind.CLOSED, reason, null));
        awaitStopped();
        stopCallbacks.await();
    }

    void awaitStopped() {
        Waits.uninterruptibly(threads, lifecycle.stopped());
    }

    /** Returns at once, unless there is no memory for another thread. */
    private void beginShutDown(StopReason reason) {
        try {
            if (reason.kind() == StopReason.Kind.FAILED) {
                LOG.error("{} stops: {}", Ids.nameOf(id), reason.text());
            } else if (id != RawNode.NONE) {
                LOG.info("{} stops: {}", Ids.nameOf(id), reason.text());
            }
            listeners.changed();
            threads.runToEnd("coracle-stop-" + Long.toUnsignedString(id), () -> shutDown(reason));
        } catch (OutOfMemoryError e) {
            shutDown(reason);
        }
    }

    private void shutDown(StopReason reason) {
        try {
            // No iterator: the member may be stopping because memory has run out.
            List<AutoCloseable> open = parts;
            for (int i = 0; i < open.size(); i++) {
                closeQuietly(open.get(i));
            }
        } finally {
            // Unlock even after a failure, or no other node in this process could use the directory.
            directory.close();
            closeQuietly(timer);
            reportStopped(reason);
        }
    }

    private void reportStopped(StopReason reason) {
        stopCallbacks.begin();
        stoppedForApplication.publish(reason);
        try {
            lifecycle.stopped().complete(reason);
            listeners.changed();
        } finally {
            // Last, since callbacks may block. On this thread, since there may be no memory to dispatch them.
            stopCallbacks.run(stoppedForApplication);
        }
    }

    /** Runs one step of the shutdown, whose failure must not skip the later ones. */
    void closeQuietly(AutoCloseable part) {
        try {
            part.close();
        } catch (Exception | OutOfMemoryError e) {
            // A failed log repeats its error on close, so errors are only logged after a normal stop.
            StopReason reason = lifecycle.stopReason();
            if (reason == null || reason.kind() != StopReason.Kind.FAILED) {
                LOG.warn("while stopping: {}", e.toString());
            }
        }
    }
}
