package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The lifecycle state of the replica in a {@link ReplicaLifecycleManager}.
 *
 * <pre>{@code
 * Vacant           -> Starting   the catalogue places a replica here
 * Vacant           -> Refused    the group cannot be created
 * Starting         -> Started    the replica is assembled
 * Starting         -> Refused    its type, its state machine or its restored log is missing or wrong
 * Started          -> GivenUp    an arriving replica does not fit
 * Vacant           -> GivenUp    an arriving replica did not fit in the host's previous run
 * GivenUp          -> Starting   a restart, or the replica is to stay after all
 * Started, Refused -> Starting   a restart
 * any              -> Vacant     the catalogue no longer has the replica
 * }</pre>
 *
 * <p>Invariant: {@link Started} is left only when the replica is down and has released its files.
 */
sealed interface ReplicaLifecycleState {
    /** The state in which no replica of the group is assigned to this host. */
    record Vacant() implements ReplicaLifecycleState {}

    /** The replica is about to start, or is starting. */
    record Starting(ReplicaMetadata placed) implements ReplicaLifecycleState {}

    /**
     * The replica cannot start. The host tries again only if the replica is restarted, or if the cluster's catalogue of
     * groups assigns a different replica of the group to this host.
     */
    record Refused(@Nullable ReplicaMetadata placed, String problem) implements ReplicaLifecycleState {}

    /**
     * The replica was being moved to this host, but was aborted because it would have filled the heap or the disk. It
     * stays in this state until the move is undone. See {@link IncomingReplicaCapacityGuard}.
     */
    record GivenUp(ReplicaMetadata placed, String problem) implements ReplicaLifecycleState {}

    /**
     * The replica has started. It may have stopped since.
     *
     * @param problem the error that the worker of the {@code ReplicaLifecycleManager} has thrown since the start, or
     *     null if there was none
     */
    record Started(
            ReplicaMetadata placed,
            StartedReplica started,
            @Nullable String problem) implements ReplicaLifecycleState {}

    /**
     * Returns the catalogue's record of the replica whose files are on this host, or null if there is no such replica.
     */
    default @Nullable ReplicaMetadata placed() {
        return null;
    }

    default @Nullable StartedReplica started() {
        return null;
    }

    default @Nullable String problem() {
        return null;
    }

    default ReplicaLifecycleState withProblem(String problem) {
        return this instanceof Started last
                ? new Started(last.placed(), last.started(), problem)
                : new Refused(placed(), problem);
    }

    default ReplicaLifecycleState withoutProblem() {
        if (this instanceof Started last) {
            return new Started(last.placed(), last.started(), null);
        }
        ReplicaMetadata replica = placed();
        return replica == null ? new Vacant() : new Starting(replica);
    }
}
