package dev.coracle.internal.assembly.member;

import dev.coracle.StopReason;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.future.CallbackDispatcher;
import dev.coracle.internal.foundation.future.MemberShutdownFuture;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.BlockingWaitUtils;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.node.Clock;
import dev.coracle.node.text.LogText;
import dev.coracle.raft.RawNode;
import java.util.List;

/**
 * Holds a member's life cycle, worker threads and listeners. An instance is created before the member's ID is known. It
 * also closes the member's components in order when the member stops or fails to start.
 */
public final class MemberResources {

    public final MemberLifecycle lifecycle = new MemberLifecycle(this::beginShutDown);
    public final MemberTiming timing;
    public final RetryAndDeadlineScheduler timer;

    /** Runs short tasks that may block on disk I/O, so that the node's threads do not have to. */
    public final World.Worker worker;

    public final World.Worker backupWorker;

    final MemberLogger log;
    final World.Threads threads;
    final CallbackDispatcher callbacks;
    final MemberShutdownFuture stoppedForApplication;
    final ListenerNotifier listeners;

    private final Runnable unlock;
    private final ShutdownCallbackRunner stopCallbacks = new ShutdownCallbackRunner();
    private volatile long id;

    /** The components to close at shutdown, in order, before the files are unlocked. */
    private volatile List<AutoCloseable> parts;

    /**
     * Starts the worker threads.
     *
     * @param name the suffix of the worker threads' names
     * @param unlock releases the member's files; called once nothing writes to them any longer
     */
    public MemberResources(
            MemberConfiguration<?, ?, ?> settings,
            World.Threads threads,
            Clock clock,
            CallbackDispatcher callbacks,
            String name,
            Runnable unlock) {
        this.threads = threads;
        this.callbacks = callbacks;
        this.unlock = unlock;
        log = new MemberLogger(settings.group);
        timing = MemberTiming.of(settings, clock);
        stoppedForApplication = new MemberShutdownFuture(callbacks);
        timer = new RetryAndDeadlineScheduler(
                threads.forPurpose(World.Purpose.TIMERS).worker("coracle-timer-" + name, lifecycle::fail));
        worker = threads.worker("coracle-worker-" + name, lifecycle::fail);
        backupWorker = threads.worker("coracle-backup-" + name);
        listeners = new ListenerNotifier(
                log, lifecycle, worker, timing, settings.listeners, threads, "coracle-listener-" + name);
        parts = List.of(worker, backupWorker);
    }

    /**
     * Sets the components to close at shutdown, in order. The list must include the components that close
     * {@link #worker} and {@link #backupWorker}.
     */
    void closeAtStop(long memberId, List<AutoCloseable> assembled) {
        id = memberId;
        parts = assembled;
    }

    /** Stops the member, and waits until it has stopped and the application's stop callbacks have run. */
    public void close(String reason) {
        lifecycle.stop(new StopReason(StopReason.Kind.CLOSED, reason, null));
        awaitStopped();
        stopCallbacks.await();
    }

    void awaitStopped() {
        BlockingWaitUtils.uninterruptibly(threads, lifecycle.stopped());
    }

    /**
     * Starts the shutdown on a new thread. If there is no memory for a thread, runs the shutdown on the calling thread.
     */
    private void beginShutDown(StopReason reason) {
        try {
            if (reason.kind() == StopReason.Kind.FAILED) {
                log.error("{} stops: {}", MemberIds.nameOf(id), LogText.oneLine(reason.text()));
            } else if (id != RawNode.NONE) {
                log.event("{} stops: {}", MemberIds.nameOf(id), reason.text());
            }
            listeners.changed();
            threads.runToEnd("coracle-stop-" + Long.toUnsignedString(id), () -> shutDown(reason));
        } catch (OutOfMemoryError e) {
            shutDown(reason);
        }
    }

    private void shutDown(StopReason reason) {
        try {
            // Avoid allocating an iterator, because the member may be stopping for lack of memory.
            List<AutoCloseable> open = parts;
            for (int i = 0; i < open.size(); i++) {
                closeQuietly(open.get(i));
            }
        } finally {
            // Unlock even after a failure, or no other node in this process could use the files.
            unlock.run();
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
            // Run the application's stop callbacks last, because they may block. Run them on this thread, because there
            // may not be enough memory to hand them to another.
            stopCallbacks.run(stoppedForApplication);
        }
    }

    /** Runs one step of the shutdown, whose failure must not skip the later ones. */
    void closeQuietly(AutoCloseable part) {
        try {
            part.close();
        } catch (Exception | OutOfMemoryError e) {
            // Log the exception only if the member is not stopping because of a failure. After a failure, closing the
            // Raft log just throws the original error again.
            StopReason reason = lifecycle.stopReason();
            if (reason == null || reason.kind() != StopReason.Kind.FAILED) {
                log.warn("while stopping: {}", e.toString());
            }
        }
    }
}
