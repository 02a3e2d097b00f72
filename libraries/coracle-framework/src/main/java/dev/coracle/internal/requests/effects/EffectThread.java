package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.world.PooledWorker;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The single thread on which a leader processes its group's effects. The thread is created on first use, and never runs
 * application code.
 */
public final class EffectThread implements AutoCloseable {
    private final Supplier<World.Worker> factory;

    /** The worker thread, or null before its first use. This field and {@link #closed} are guarded by {@code this}. */
    private World.@Nullable Worker worker;

    private boolean closed;

    public EffectThread(Supplier<World.Worker> factory) {
        this.factory = factory;
    }

    synchronized void schedule(Runnable task, long delayNanos) {
        if (!closed) {
            worker().schedule(task, delayNanos);
        }
    }

    /** Schedules a task that may run early, to share a wake-up with other groups. */
    synchronized void scheduleWithin(Runnable task, long maxDelayNanos) {
        if (!closed) {
            schedule(task, PooledWorker.alignedDelay(worker(), maxDelayNanos));
        }
    }

    private World.Worker worker() {
        worker = worker == null ? factory.get() : worker;
        return worker;
    }

    /**
     * Returns a {@code Reply} that any thread may complete. Completing it runs {@code next} or {@code onFailure} on
     * this object's worker thread.
     */
    <T extends @Nullable Object> Reply<T> reply(Consumer<? super T> next, Consumer<Failure> onFailure) {
        return ReplyCallbackFactory.<T>of(
                result -> schedule(() -> next.accept(result), 0),
                failure -> schedule(() -> onFailure.accept(failure), 0));
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (worker != null) {
            worker.close();
        }
    }
}
