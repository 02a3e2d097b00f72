package dev.coracle;

import dev.coracle.node.text.Warnings;
import java.util.List;
import java.util.Optional;

/**
 * One host's view of a group and of its own replica of that group. Later versions may add record components, so use the
 * accessors rather than the constructor or record patterns.
 *
 * @param name the group's name
 * @param type the name of the group's {@link GroupType}
 * @param clusterId the group's own cluster ID, or 0 until the group has been created
 * @param state the lifecycle state of this host's replica
 * @param leader the ID of the host that leads the group, or 0 if no leader is known
 * @param term the replica's term, or 0 if it is not running
 * @param commit the last index that the replica knows to be committed, or 0 if it is not running
 * @param applied the last index that the replica has applied, or 0 if it is not running
 * @param voters the sorted IDs of the hosts with voting replicas; empty if the replica is not running
 * @param toleratedFailures on the leader, the number of additional voters that can fail before commits stop; otherwise
 *     -1
 * @param problem why the replica is not running, and how to fix that
 * @param warnings the running replica's {@link RaftStatus#warnings}
 * @param unreadyReason why the running replica is not {@linkplain RaftStatus#isReady ready}; empty if it is ready
 * @param timers the number of the running replica's pending timers
 * @param keys the number of idempotency keys that the running replica stores
 */
public record GroupStatus(
        String name,
        String type,
        long clusterId,
        State state,
        long leader,
        long term,
        long commit,
        long applied,
        List<Long> voters,
        int toleratedFailures,
        Optional<String> problem,
        List<String> warnings,
        String unreadyReason,
        long timers,
        long keys) {
    /** The lifecycle state of a replica on a host. */
    public enum State {
        /**
         * The replica has not started yet. It is waiting for one of three things: the creation of its group, the
         * addition of its host to the group, or the start of other replicas on the host.
         */
        STARTING,
        /** The replica is running and participating in its group. */
        RUNNING,
        /** The replica was closed or has failed, or its host does not know the group's type. */
        STOPPED
    }

    /** Creates a status with unmodifiable copies of the lists. */
    public GroupStatus {
        voters = List.copyOf(voters);
        warnings = Warnings.from(warnings);
    }
}
