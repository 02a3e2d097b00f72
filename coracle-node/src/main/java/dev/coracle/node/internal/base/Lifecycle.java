package dev.coracle.node.internal.base;

import dev.coracle.node.Failure;
import dev.coracle.node.StorageException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Whether a node still works. It stops once, for all its agents, by order or by a failure; it never works again. */
public final class Lifecycle {
    private static final Logger LOGGER = LoggerFactory.getLogger(Logging.NAME);

    private final long id;
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

    /** Who is to hear of the failure, until told. Guarded by this, as a lock takes no memory and an atomic swap may. */
    private @Nullable Consumer<Throwable> listener;

    private volatile Failure stoppedFailure = Failures.of(Failure.Kind.STOPPED, "the node has stopped");
    private volatile boolean stopped;

    public Lifecycle(long id) {
        this.id = id;
    }

    /** Tells whether no agent may work any more. Read before and after a request is queued. */
    public boolean hasStopped() {
        return stopped;
    }

    /** What stopped the node, or null if nothing or an order did. */
    @Nullable
    public Throwable failure() {
        return failure.get();
    }

    /** How requests fail that a stopped node has not begun. */
    public Failure stoppedFailure() {
        return stoppedFailure;
    }

    /** Ends all work by order. */
    public void stop() {
        stopped = true;
    }

    /**
     * Ends all work; only the first failure counts, since the others follow from it. Any thread may call. NB: the node
     * ends also if there is no memory for a single word about it; {@link #notifyListener} makes up for the words.
     */
    public void fail(Throwable cause) {
        boolean alreadyClosed = stopped && failure.get() == null;
        boolean first = !alreadyClosed && failure.compareAndSet(null, cause);
        try {
            if (first) {
                String text = cause instanceof StorageException ? cause.getMessage() : cause.toString();
                stoppedFailure = Failures.of(Failure.Kind.STOPPED, stoppedFailure.text() + ": " + text);
            }
        } catch (RuntimeException | Error e) {
            // Requests are refused without the cause.
        }
        stopped = true;
        try {
            if (first) {
                LOGGER.error("node {} stops", Long.toUnsignedString(id), cause);
            } else if (alreadyClosed) {
                LOGGER.warn("node {}: failure after the node was closed", Long.toUnsignedString(id), cause);
            }
            notifyListener();
        } catch (OutOfMemoryError e) {
            // The agents go on to call tell().
        }
    }

    /**
     * Tells the listener of the failure, unless it knows. Every agent of a stopped node calls this at every turn: a
     * listener for which there was no memory is told when there is some again.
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

    /** Sets who hears of the failure, at once if it has happened already. Exactly one call a listener. */
    public void onFailure(Consumer<Throwable> newListener) {
        synchronized (this) {
            listener = newListener;
        }
        notifyListener();
    }
}
