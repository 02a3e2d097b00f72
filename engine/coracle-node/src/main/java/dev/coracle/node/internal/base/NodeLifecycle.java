package dev.coracle.node.internal.base;

import dev.coracle.node.Failure;
import dev.coracle.node.StorageException;
import dev.coracle.node.text.LogText;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether a node is still running. A node stops once and permanently, when it is closed or when it fails.
 * Thread-safe.
 */
public final class NodeLifecycle {
    private static final Logger LOGGER = LoggerFactory.getLogger(NodeLogging.NAME);

    /** The node's name in log messages. */
    private final String name;

    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

    /**
     * The listener for the node's failure; null once it has been notified. Guarded by this object's lock. It is not an
     * atomic reference, because an atomic swap might allocate memory, and the heap may be full.
     */
    private @Nullable Consumer<Throwable> listener;

    private volatile Failure stoppedFailure = RequestFailureFactory.of(Failure.Kind.STOPPED, "the node has stopped");
    private volatile boolean stopped;

    /**
     * Creates the lifecycle of a running node.
     *
     * @param groupName the name of the node's Raft group for log messages, or an empty string if the process runs only
     *     one group
     */
    public NodeLifecycle(long id, String groupName) {
        name = (groupName.isEmpty() ? "" : "group \"" + groupName + "\": ") + "node " + Long.toUnsignedString(id);
    }

    /** Tells whether the node has stopped, after which its workers only clean up. */
    public boolean hasStopped() {
        return stopped;
    }

    /** Returns the failure that stopped the node, or null if the node is running or was closed normally. */
    @Nullable
    public Throwable failure() {
        return failure.get();
    }

    /** Returns the failure to report for a request that never started because the node stopped. */
    public Failure stoppedFailure() {
        return stoppedFailure;
    }

    /** Stops the node normally, without a failure. */
    public void stop() {
        stopped = true;
    }

    /**
     * Stops the node because of a failure, and notifies the failure listener. Only the first failure is recorded,
     * because later failures are usually its consequences. If the notification runs out of memory, the node still
     * stops, and {@link #notifyListener} retries the notification later.
     */
    public void fail(Throwable cause) {
        boolean alreadyClosed = stopped && failure.get() == null;
        boolean first = !alreadyClosed && failure.compareAndSet(null, cause);
        try {
            if (first) {
                String text = cause instanceof StorageException ? cause.getMessage() : cause.toString();
                stoppedFailure = RequestFailureFactory.of(Failure.Kind.STOPPED, stoppedFailure.text() + ": " + text);
            }
        } catch (RuntimeException | Error e) {
            // The failure's message could not be built, for example because the heap is full. Keep the default message,
            // "the node has stopped".
        }
        stopped = true;
        try {
            if (first) {
                LOGGER.error("{} stops", name, LogText.loggable(cause));
            } else if (alreadyClosed) {
                LOGGER.warn("{}: failure after the node was closed", name, LogText.loggable(cause));
            }
            notifyListener();
        } catch (OutOfMemoryError e) {
            // The failure listener will be notified later: the stopped node's workers keep calling notifyListener().
        }
    }

    /**
     * Notifies the listener of the node's failure, unless that was done already. The workers of a stopped node call
     * this repeatedly, so a listener that ran out of memory is called again later.
     */
    void notifyListener() {
        Throwable cause = failure.get();
        if (cause == null) {
            return;
        }
        Consumer<Throwable> toNotify;
        synchronized (this) {
            toNotify = listener;
            listener = null;
        }
        if (toNotify == null) {
            return;
        }
        try {
            toNotify.accept(cause);
        } catch (OutOfMemoryError e) {
            synchronized (this) {
                listener = listener == null ? toNotify : listener;
            }
            throw e;
        }
    }

    /**
     * Sets the listener for the node's failure. It is notified once, and immediately if the node has already failed.
     */
    public void onFailure(Consumer<Throwable> newListener) {
        synchronized (this) {
            listener = newListener;
        }
        notifyListener();
    }
}
