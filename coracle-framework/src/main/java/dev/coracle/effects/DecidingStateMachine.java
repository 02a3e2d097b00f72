package dev.coracle.effects;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A state machine whose leader executes client requests and replicates only the resulting changes. For Coracle's own
 * modules; applications do not need this interface.
 *
 * <p>Clients send <em>calls</em> with {@code RaftClient.call}, and calls are not written to the log. The leader
 * computes the changes for a batch of calls, and proposes them as one command.
 *
 * <p>A command of another leader may be applied first, so each command must identify the state that it was computed
 * from. If that state is outdated, {@code apply} throws a {@code CommandRefusedException}, and the calls are retried.
 * Messages from other groups are passed to {@code apply} as usual, which should only store them.
 *
 * @param <C> the type of the commands, calls and messages
 * @param <R> the type of the responses
 */
public interface DecidingStateMachine<C, R extends @Nullable Object> extends ActiveStateMachine<C, R> {
    /**
     * Determines how a client's call is routed, retried and authorized. For Coracle's own modules; applications do not
     * need this type.
     */
    enum Mode {
        /** A call that is never retried if its outcome is unknown. */
        SINGLE,
        /**
         * An idempotent call, which is retried like a query. The state machine detects duplicates, and refuses a
         * duplicate if it refused the original call.
         */
        REPEATABLE,
        /**
         * A call that requires the administrator role. Like a {@link #SINGLE} call, it is never retried if its outcome
         * is unknown.
         */
        ADMINISTRATION,
        /**
         * A read-only call, which is handled by the state machine's {@code QueryableStateMachine} interface and writes
         * nothing to the log.
         */
        QUERY
    }

    /**
     * A pending client request on the leader. The state machine must respond to it or refuse it before taking the next
     * call. For Coracle's own modules; applications do not need this interface.
     *
     * @param <C> the type of the request
     * @param <R> the type of the response
     */
    interface Call<C, R extends @Nullable Object> {
        /** Returns the request that the client sent. */
        C request();

        /**
         * Returns true if the client sent this call with {@link Mode#ADMINISTRATION}, which requires the administrator
         * role.
         */
        boolean isAdministration();

        /** Sets the response, which the caller receives after the command for the current batch has been applied. */
        void answer(R answer);

        /**
         * Rejects this call without any change, because the group has no capacity left for the call's events and
         * messages.
         */
        void refuseAsFull();
    }

    /**
     * The context of one invocation of {@link #decide}, in which the leader processes one batch of calls, timers and
     * messages. For Coracle's own modules; applications do not need this interface.
     *
     * @param <C> the type of the requests
     * @param <R> the type of the responses
     */
    interface Turn<C, R extends @Nullable Object> {
        /** Removes and returns the oldest pending call, or returns an empty optional if there is none. */
        Optional<Call<C, R>> nextCall();

        /** Returns the Raft term in which this member is the leader. */
        long term();

        /**
         * Returns the time at which this batch started. The leader's clock is checked against the clocks of the other
         * members.
         */
        Instant now();

        /** Returns the minimum application version that the cluster requires. */
        int requiredApplicationVersion();

        /**
         * Returns the level (format version) that the cluster requires, or 0 if it is unknown. The state machine must
         * not write the formats of a higher level.
         */
        default int requiredLevel() {
            return 0;
        }

        /** Returns true if this batch has used up its time budget, so that {@code decide} should return. */
        boolean isOver();

        /**
         * Returns true if timers and messages must not run in this batch. Either the group is a restored copy that is
         * waiting for {@link EffectsControl#releasePublishers}, or this member will transfer its leadership after the
         * batch.
         */
        boolean isHeld();

        /**
         * Returns the group's remaining capacity for events and messages, in bytes. The state machine must respect this
         * limit itself, because a command that exceeds it is not refused.
         */
        long roomBytes();

        /**
         * Returns true if the backlog of received messages ({@link #receivedBytes}) has reached its limit. Only the
         * commands in that backlog should then send new messages.
         */
        boolean hasReceivedTooMuch();

        /**
         * Returns the fraction of replicas, from 0 to 1, whose state machines have responded in the last few seconds.
         * The replicas are probed only when this method is called.
         */
        double respondingPart();

        /**
         * Returns true if this member may now run a command that is suspected of crashing the process. Hosts take turns
         * every few seconds, so that groups on the same hosts put only one host at risk at a time. If the result is
         * true, {@link #respondingPart} has just been measured.
         *
         * @deprecated Entities no longer schedule retries this way. Use {@link #respondingPart} alone.
         */
        @Deprecated
        default boolean isTimeForRisks() {
            return true;
        }

        /**
         * Requests that {@code decide} be called again at the given time, unless it is called earlier for another
         * reason.
         */
        void wakeAt(Instant time);
    }

    /**
     * Counts of the pending work that a state machine stores in its own state, for status reports. For Coracle's own
     * modules; applications do not need this type.
     *
     * @param timers the number of pending timers
     * @param firstTimerMillis a lower bound for the due time of all timers that are not parked, in milliseconds since
     *     the epoch. A batch that runs after this time advances the bound
     * @param keys the number of stored idempotency keys
     * @param parked the number of failed or paused timers and messages, reported as {@link EffectsStatus#parked}
     * @param waitingMessages the number of received messages that have not run yet, reported as
     *     {@link EffectsStatus#waitingMessages}
     */
    record StoredWork(long timers, long firstTimerMillis, long keys, long parked, long waitingMessages) {
        /** The counts of a state machine that has no pending work. */
        public static final StoredWork NONE = new StoredWork(0, Long.MAX_VALUE, 0, 0, 0);
    }

    /**
     * Processes a batch of calls and returns the command to propose, without changing the state. The result must be
     * present if the batch responded to any call. For Coracle's own modules; applications do not need this method.
     *
     * <p>The leader calls this method on its apply thread when no earlier command is in flight: after an election, a
     * command, a call or a message, and periodically while the group is full or its timers and messages are on hold. An
     * exception stops the replica.
     */
    Optional<C> decide(Turn<C, R> turn);

    /**
     * Returns the total size of the received messages that have not run yet, which counts toward the backpressure on
     * senders. May be called from any thread. For Coracle's own modules; applications do not need this method.
     */
    long receivedBytes();

    /**
     * Returns the counts of pending work to include in the group's {@link EffectsStatus}. May be called from any
     * thread. For Coracle's own modules; applications do not need this method.
     */
    StoredWork storedWork();

    /**
     * Returns warnings to include in the status of the group's leader. May be called from any thread. For Coracle's own
     * modules; applications do not need this method.
     */
    default List<String> warnings() {
        return List.of();
    }
}
