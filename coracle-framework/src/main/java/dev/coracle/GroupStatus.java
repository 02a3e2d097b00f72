package dev.coracle;

import java.util.List;
import java.util.Optional;

/**
 * What a host knows about one group and its own replica. Later versions may add components: use the accessors.
 *
 * @param name the group's name
 * @param type the name of its {@link GroupType}
 * @param clusterId the group's own cluster id; 0 until the group is created
 * @param state the state of this host's replica
 * @param leader the id of the host whose replica leads; 0 if none is known
 * @param term the replica's term; 0 unless it runs
 * @param commit the last index that the replica knows to be committed; 0 unless it runs
 * @param applied the last index that the replica has applied; 0 unless it runs
 * @param voters the ids of the hosts whose replicas vote, ascending; empty unless the replica runs
 * @param toleratedFailures on the leader, how many more voters may fail before commits stop; otherwise -1
 * @param problem why the replica does not run, and what to do
 * @param warnings the running replica's {@link RaftStatus#warnings}; empty if its host's version does not say
 * @param unreadyReason why the running replica is not {@linkplain RaftStatus#isReady ready}; empty if it is, or if its host's
 *     version does not say
 * @param timers the running replica's pending timers; 0 if its host's version does not say
 * @param keys the keys of commands that the running replica keeps; 0 if its host's version does not say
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
    /** The state of a replica. */
    public enum State {
        /** It waits for its group to be created, for its host to be added, or for its turn to start. */
        STARTING,
        /** It takes part in its group. */
        RUNNING,
        /** It was closed, has failed, or its host does not have the group's type. */
        STOPPED
    }

    /** Copies the lists. */
    public GroupStatus {
        voters = List.copyOf(voters);
        warnings = List.copyOf(warnings);
    }

    /** A status without timers and keys. */
    public GroupStatus(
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
            String unreadyReason) {
        this(
                name,
                type,
                clusterId,
                state,
                leader,
                term,
                commit,
                applied,
                voters,
                toleratedFailures,
                problem,
                warnings,
                unreadyReason,
                0,
                0);
    }

    /** A status without warnings and readiness. */
    public GroupStatus(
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
            Optional<String> problem) {
        this(
                name,
                type,
                clusterId,
                state,
                leader,
                term,
                commit,
                applied,
                voters,
                toleratedFailures,
                problem,
                List.of(),
                "");
    }
}
