package dev.coracle.effects;

import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A machine whose commands only its own leader proposes. Clients make <em>calls</em> with {@code RaftClient.call}, which are not logged. The
 * leader decides what they change, and logs that as one command. This is for libraries, such as the one for entities.
 *
 * <p>A command may be applied after that of another leader, so it must name the state that it was decided on. If that is outdated, {@code apply}
 * throws a {@code CommandRefusedException}, and the calls are made again. Messages reach {@code apply} as usual, which should only store them.
 *
 * @param <C> the commands, calls and messages
 * @param <R> the answers
 */
public interface DecidingStateMachine<C, R extends @Nullable Object> extends ActiveStateMachine<C, R> {
    /** How a call travels. */
    enum Mode {
        /** It is never repeated after an unknown outcome. */
        SINGLE,
        /** The machine recognizes a repetition, and refuses it if it has refused the first. It is repeated by the rules for queries. */
        REPEATABLE,
        /** Like {@link #SINGLE}, and it needs the role of an administrator. */
        ADMINISTRATION,
        /** It goes to the machine as a {@code QueryableStateMachine}, and needs no command. */
        QUERY
    }

    /**
     * A client's call. It must be answered or refused before the next is taken.
     *
     * @param <C> the request
     * @param <R> the answer
     */
    interface Call<C, R extends @Nullable Object> {
        /** What the client has sent. */
        C request();

        /** Whether it came as {@link Mode#ADMINISTRATION}. */
        boolean isAdministration();

        /** Sets what the caller gets once this turn's command is applied. */
        void answer(R answer);

        /** Tells the caller that nothing was done, since the group has no room for the call's effects. */
        void refuseAsFull();
    }

    /**
     * What the leader knows during one call of {@link #decide}.
     *
     * @param <C> the requests
     * @param <R> the answers
     */
    interface Turn<C, R extends @Nullable Object> {
        /** Takes the call that has waited longest. */
        Optional<Call<C, R>> nextCall();

        /** The term in which this member leads. */
        long term();

        /** The time at the beginning of the turn, checked against the clocks of the others. */
        Instant now();

        /** The version of the application that the cluster requires. */
        int requiredApplicationVersion();

        /** Whether the machine should return, since the turn has had its time. */
        boolean isOver();

        /**
         * Whether timers and messages must wait. Either the group is a copy that awaits {@link EffectsControl#releasePublishers}, or this member
         * hands its leadership over after this turn's command.
         */
        boolean isHeld();

        /** How many bytes of events and messages the group has room for. The machine must keep to that: no command is refused for it. */
        long roomBytes();

        /** Whether the {@link #receivedBytes} have reached their limit, so that only those messages should cause further ones. */
        boolean hasReceivedTooMuch();

        /** The part of the replicas whose machines have responded in the last seconds, from 0 to 1. They are asked only when this is called. */
        double respondingPart();

        /**
         * Whether this member may now run what could end its process. The replicas get that time one after another, every few seconds, so groups
         * on the same hosts risk one host at once. If so, {@link #respondingPart} has just been measured.
         */
        boolean isTimeForRisks();

        /** Asks for another turn at a time, unless one comes before. */
        void wakeAt(Instant time);
    }

    /**
     * The work that the machine keeps in its own state.
     *
     * @param timers the number of pending timers
     * @param firstTimerMillis since the epoch; no timer is due before, except parked ones. A turn after that time moves it on
     * @param keys the number of request keys
     * @param parked as {@link EffectsStatus#parked}
     * @param waitingMessages as {@link EffectsStatus#waitingMessages}
     */
    record StoredWork(long timers, long firstTimerMillis, long keys, long parked, long waitingMessages) {
        /** Nothing is stored. */
        public static final StoredWork NONE = new StoredWork(0, Long.MAX_VALUE, 0, 0, 0);
    }

    /**
     * Chooses the next command, without changing the state. There must be one if a call was answered. Runs on the leader's applier, when no
     * earlier command is in flight: after an election, a command, a call or a message, and from time to time while the group is full or held.
     * What it throws stops the replica.
     */
    Optional<C> decide(Turn<C, R> turn);

    /** The size of the stored messages that wait for a turn. It counts in how full the group is for its senders. Any thread may call. */
    long receivedBytes();

    /** What the group's {@link EffectsStatus} must count too. Any thread may call. */
    StoredWork storedWork();
}
