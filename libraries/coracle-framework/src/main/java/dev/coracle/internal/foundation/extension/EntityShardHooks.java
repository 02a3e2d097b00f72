package dev.coracle.internal.foundation.extension;

import dev.coracle.effects.Topic;
import java.util.concurrent.Executor;

/** Lets an entity shard control its queries, handovers and the encoding of its events. Called from any thread. */
public interface EntityShardHooks {
    /**
     * Gives the shard an executor that runs tasks between its entries and queries. Called once, after
     * {@code setEnvironment} and before the replica starts.
     */
    void setApplier(Executor applier);

    /** Returns whether this replica's state is usable for a stale query. */
    boolean servesStaleQueries();

    /**
     * Prepares a planned leadership transfer: no task may start for the given time. The leader calls this method
     * repeatedly until it returns true. Must not block.
     *
     * @return true if the outcomes of all started tasks are committed, or if the transfer should not wait any longer
     */
    boolean finishTasks(long holdNanos);

    /** Lets tasks start again after a planned leadership transfer has failed. */
    void resumeTasks();

    /**
     * Converts a stored event to the encoding of the codec with which it is published.
     *
     * @throws IllegalArgumentException if the event cannot be converted
     */
    byte[] convertEvent(Topic<?> topic, byte[] event);
}
