package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.catalogue.ReplicaRow;
import org.jspecify.annotations.Nullable;

/**
 * Where a {@link ReplicaSlot} is in the life of its replica.
 *
 * <pre>{@code
 * Vacant           -> Starting   the catalogue places a replica here
 * Vacant           -> Refused    the group cannot be created
 * Starting         -> Started    the replica is assembled
 * Starting         -> Refused    its type, its state machine or its restored log is missing or wrong
 * Started          -> GivenUp    an arriving replica does not fit
 * Vacant           -> GivenUp    the same in the host's last run
 * GivenUp          -> Starting   a restart, or the replica is to stay after all
 * Started, Refused -> Starting   a restart
 * any              -> Vacant     the catalogue no longer has the replica
 * }</pre>
 *
 * <p>Invariant: {@link Started} is left only when the replica is down and has released its files.
 */
sealed interface SlotState {
    /** No replica is placed here. */
    record Vacant() implements SlotState {}

    /** A start is due or under way. */
    record Starting(ReplicaRow placed) implements SlotState {}

    /** There is no start until a restart, or until the catalogue places another replica here. */
    record Refused(@Nullable ReplicaRow placed, String problem) implements SlotState {}

    /** An arriving replica is not loaded, and waits for its move to be undone; see {@link ArrivalGuard}. */
    record GivenUp(ReplicaRow placed, String problem) implements SlotState {}

    /**
     * The replica runs, or has stopped since.
     *
     * @param problem null unless the slot's worker has thrown since the start
     */
    record Started(
            ReplicaRow placed,
            StartedReplica started,
            @Nullable String problem) implements SlotState {}

    /** The replica that the files here belong to. */
    default @Nullable ReplicaRow placed() {
        return null;
    }

    default @Nullable StartedReplica started() {
        return null;
    }

    default @Nullable String problem() {
        return null;
    }

    default SlotState withProblem(String problem) {
        return this instanceof Started last
                ? new Started(last.placed(), last.started(), problem)
                : new Refused(placed(), problem);
    }

    default SlotState withoutProblem() {
        if (this instanceof Started last) {
            return new Started(last.placed(), last.started(), null);
        }
        ReplicaRow replica = placed();
        return replica == null ? new Vacant() : new Starting(replica);
    }
}
