package dev.coracle.internal.foundation.extension;

import dev.coracle.RequestObserver;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.EffectsStatus;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A state machine whose leader executes client requests and replicates only the resulting changes. For Coracle's own
 * modules; applications do not need this interface.
 *
 * <p>Clients send requests, known as <em>calls</em>, with {@code RaftClient.call}. Calls are not written to the log.
 * Instead, the leader computes the changes for a batch of calls, and proposes those changes as one command.
 *
 * <p>After a leader change, the state may have changed by the time that such a command is applied. Each command must
 * therefore identify the state that it was computed from. If that state is outdated, {@code apply} throws a
 * {@code CommandRefusedException}, and the calls are retried.
 *
 * <p>Messages from other groups are passed to {@code apply} as usual. That method should only store them, so that the
 * leader can execute them in a later batch.
 *
 * @param <C> the type of the commands, calls and messages
 * @param <R> the type of the responses
 * @hidden
 */
public interface DecidingStateMachine<C, R extends @Nullable Object> extends ActiveStateMachine<C, R> {
    /**
     * Determines how a client's call is routed, retried and authorized. For Coracle's own modules; applications do not
     * need this type.
     *
     * @hidden
     */
    enum Mode {
        /** A call that is never retried if its outcome is unknown. */
        SINGLE,
        /**
         * An idempotent call, which is retried even if its outcome is unknown. The state machine must detect
         * duplicates. If the state machine refused the original call, it must also refuse the duplicate.
         */
        REPEATABLE,
        /**
         * A call that requires the administrator role. Like a {@link #SINGLE} call, it is never retried if its outcome
         * is unknown.
         */
        ADMINISTRATION,
        /**
         * A read-only call that writes nothing to the log. The state machine handles it through the
         * {@code QueryableStateMachine} interface.
         */
        QUERY,
        /** A {@link #QUERY} with the consistency level {@code LEASE}. */
        LEASE_QUERY,
        /**
         * A {@link #QUERY} that the caller's own host serves from its replica, which may be outdated. Without a usable
         * replica, the leader serves the query.
         */
        STALE_QUERY,
        /** A {@link #QUERY} whose response the state machine may delay. It is not traced, and not counted in metrics. */
        POLL;

        /** Returns true if calls of this mode are read-only. */
        public boolean isQuery() {
            return this == QUERY || this == LEASE_QUERY || this == STALE_QUERY || this == POLL;
        }
    }

    /**
     * A request that supplies the name under which it appears in distributed traces. For Coracle's own modules;
     * applications do not need this interface.
     *
     * @hidden
     */
    interface Named {
        /** Returns the simple class name of the application's command or query in this request. */
        String className();
    }

    /**
     * Thrown by a query that cannot run yet. The client retries the query until its timeout expires. For Coracle's own
     * modules; applications do not need this class.
     *
     * @hidden
     */
    final class DeferredQueryException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        /** Creates an exception with the reason that the client reports if its timeout expires. */
        public DeferredQueryException(String reason) {
            super(reason, null, false, false);
        }
    }

    /**
     * Services that a Raft member provides to its state machine, such as a clock, unique IDs and an executor for
     * blocking tasks. The state machine receives this object through {@code setEnvironment}. All methods may be called
     * from any thread. For Coracle's own modules; applications do not need this interface.
     *
     * @hidden
     */
    interface Environment {
        /**
         * Returns the shared object of the given class that was attached to the host with
         * {@code RaftHostBuilder.attachment}, or an empty optional if there is none.
         */
        <T> Optional<T> attachment(Class<T> type);

        /** Returns the time of the member's monotonic clock, in nanoseconds. */
        long nanoTime();

        /** Runs a task after a delay, unless the member stops first. The task must not block. */
        default void schedule(Runnable task, long delayNanos) {
            CompletableFuture.delayedExecutor(delayNanos, TimeUnit.NANOSECONDS, Runnable::run)
                    .execute(task);
        }

        /** Returns a new random ID that is unique across all members, even after a restore from a backup. */
        UUID uniqueId();

        /**
         * Returns an executor for tasks that may block. It never queues a task, and never uses a thread that the member
         * needs for its own work.
         */
        Executor blockingExecutor();

        /**
         * Asks the member to call {@link #decide} soon, so that the state machine can process pending work. Has no
         * effect unless the member is the leader. Does not block.
         */
        void wake();

        /**
         * Notifies {@link RequestObserver#onTaskAttempt} that an attempt to run a background task is starting. Returns
         * the trace to which the outcome must be reported, or null if the attempt is not traced.
         */
        default RequestObserver.@Nullable Trace traceTask(String type, int attempt) {
            return null;
        }
    }

    /**
     * A pending client request on the leader. The state machine must respond to it or refuse it before taking the next
     * call. For Coracle's own modules; applications do not need this interface.
     *
     * @param <C> the type of the request
     * @param <R> the type of the response
     * @hidden
     */
    interface Call<C, R extends @Nullable Object> {
        /** Returns the request that the client sent. */
        C request();

        /**
         * Returns true if the client sent this call with {@link Mode#ADMINISTRATION}, which requires the administrator
         * role.
         */
        boolean isAdministration();

        /**
         * Sets the response to this call. The client receives the response only after the state changes of the current
         * batch of calls have been replicated and applied.
         */
        void answer(R answer);

        /**
         * Rejects this call without changing any state, because the group has no capacity left to store the events and
         * messages that the call would produce.
         */
        void refuseAsFull();

        /** Rejects this call without changing any state. The client retries the call until its timeout expires. */
        default void defer(String reason) {
            refuseAsFull();
        }
    }

    /**
     * The context of one invocation of {@link #decide}, in which the leader processes one batch of calls, timers and
     * messages. For Coracle's own modules; applications do not need this interface.
     *
     * @param <C> the type of the requests
     * @param <R> the type of the responses
     * @hidden
     */
    interface Turn<C, R extends @Nullable Object> {
        /** Removes and returns the oldest pending call, or returns an empty optional if there is none. */
        Optional<Call<C, R>> nextCall();

        /** Returns the Raft term in which this member is the leader. */
        long term();

        /** Returns the random number that identifies the group. A restore keeps it, except under another name. */
        long source();

        /**
         * Returns the wall-clock time at which the leader started to process this batch of requests. The time comes
         * from the leader's clock, which is compared with the other members' clocks to guard against a wrong setting.
         */
        Instant now();

        /** Returns the minimum application version that the cluster requires. */
        int requiredApplicationVersion();

        /**
         * Returns the level that the group's log requires, as of the last applied entry. This batch's command is applied
         * at that level or a higher one, so it may use that level's formats.
         */
        int requiredLevel();

        /**
         * Returns true if the time allowed for processing this batch of requests has run out. The state machine should
         * then return from {@code decide}.
         */
        boolean isOver();

        /** Returns the time since this turn began, for work that needs another time limit than {@link #isOver}. */
        default long elapsedNanos() {
            return 0;
        }

        /**
         * Returns true if the state machine must not fire timers or process received messages in this batch. There are
         * two possible reasons: this member is about to transfer its leadership, or the group was restored under
         * another name and an operator has not yet called {@link EffectsControl#releasePublishers}.
         */
        boolean isHeld();

        /**
         * Returns true if the state machine must not call external systems, because the group was restored or
         * recovered, or is part of a rehearsal, and an operator has not yet called
         * {@link EffectsControl#releasePublishers}.
         */
        default boolean awaitsRelease() {
            return false;
        }

        /**
         * Returns the free space, in bytes, in the group's outbox, which holds events and messages until they are
         * delivered. Returns 0 if the outbox is full.
         *
         * <p>Coracle does not enforce this limit. The state machine must stop adding events and messages to the current
         * batch once they have used up this space.
         */
        long roomBytes();

        /**
         * Returns true if the backlog of received but unprocessed messages ({@link #receivedBytes}) has reached its
         * limit. While that is the case, client calls and timers should not send messages. Processing a received
         * message may still send new ones.
         */
        boolean hasReceivedTooMuch();

        /**
         * Returns the fraction of the group's replicas, from 0 to 1, whose state machines have responded to a liveness
         * probe in the last few seconds. The leader sends these probes only on demand, when this method is called.
         */
        double respondingPart();

        /**
         * Requests that {@code decide} be called again at the given time, unless it is called earlier for another
         * reason.
         */
        void wakeAt(Instant time);

        /** Returns this member's ID within its group. */
        default long memberId() {
            return 0;
        }

        /** Returns the IDs of the group's other voters, in ascending order. */
        default List<Long> otherVoters() {
            return List.of();
        }

        /** Starts a transfer of the leadership to another voter. If the transfer fails, this member remains leader. */
        default void transferLeadership(long voter) {}

        /**
         * Rejects the client calls that are still waiting to be processed, with the given reason. Clients retry those
         * calls until their timeouts expire.
         */
        default void deferCalls(String reason) {}
    }

    /**
     * Counts of the pending work that a state machine stores in its own state, for status reports. For Coracle's own
     * modules; applications do not need this type.
     *
     * @param timers the number of pending timers
     * @param firstTimerMillis a lower bound on the due time of the next timer, in milliseconds since the epoch. Failed
     *     and paused timers are ignored. Once this time has passed, the next command from {@code decide} must raise the
     *     bound
     * @param keys the number of stored idempotency keys
     * @param parked the number of failed or paused timers and messages, reported as {@link EffectsStatus#parked}
     * @param waitingMessages the number of received messages that have not run yet, reported as
     *     {@link EffectsStatus#waitingMessages}
     * @param tasks the number of tasks that are waiting or running
     * @param retryingTasks the number of those tasks that have failed at least once
     * @hidden
     */
    record StoredWork(
            long timers,
            long firstTimerMillis,
            long keys,
            long parked,
            long waitingMessages,
            long tasks,
            long retryingTasks) {
        /** The counts of a state machine that has no pending work. */
        public static final StoredWork NONE = new StoredWork(0, Long.MAX_VALUE, 0, 0, 0, 0, 0);
    }

    /**
     * Processes a batch of client calls, without changing the state, and returns a command that describes the resulting
     * changes. If this method has responded to any call, it must return a command. An exception stops the replica. For
     * Coracle's own modules; applications do not need this method.
     *
     * <p>The leader invokes this method on the thread that applies commands, and only when no earlier command is in
     * flight. It does so after its election, after applying a command, and when a call or message arrives. It also does
     * so periodically while the group has no capacity for outgoing events and messages, or while its timers and
     * messages are suspended.
     *
     * @hidden
     */
    Optional<C> decide(Turn<C, R> turn);

    /**
     * Returns the total size in bytes of the messages that this group has received from other groups but has not
     * processed yet. If this backlog grows too large, the sending groups are slowed down. May be called from any
     * thread. For Coracle's own modules; applications do not need this method.
     *
     * @hidden
     */
    long receivedBytes();

    /**
     * Returns the counts of pending work to include in the group's {@link EffectsStatus}. May be called from any
     * thread. For Coracle's own modules; applications do not need this method.
     *
     * @hidden
     */
    StoredWork storedWork();

    /**
     * Returns the number of received messages that this replica has refused without a compensating command. May be
     * called from any thread. For Coracle's own modules; applications do not need this method.
     *
     * @hidden
     */
    default long droppedMessages() {
        return 0;
    }

    /**
     * Returns warnings to include in the status of the group's leader. May be called from any thread. For Coracle's own
     * modules; applications do not need this method.
     *
     * @hidden
     */
    default List<String> warnings() {
        return List.of();
    }

    /**
     * Gives the state machine access to its Raft member's services, such as a clock and an executor for blocking tasks.
     * Called once, before the state machine is used. For Coracle's own modules; applications do not need this method.
     *
     * @hidden
     */
    default void setEnvironment(Environment environment) {}

    /**
     * Called from any thread when this member becomes the leader, loses the leadership or stops. Must not block. For
     * Coracle's own modules; applications do not need this method.
     *
     * @param term the term in which this member leads, or 0 if it does not lead
     * @hidden
     */
    default void onLeadership(long term) {}
}
