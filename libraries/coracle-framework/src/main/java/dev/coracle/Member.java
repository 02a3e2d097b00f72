package dev.coracle;

import dev.coracle.raft.RawNode;
import java.util.Objects;

/**
 * The ID, address and role of a cluster member. Later versions may add record components, so use the accessors rather
 * than the constructor or record patterns.
 *
 * @param id the member's unsigned ID, which is neither 0 nor one of the two highest values. With Coracle's native
 *     protocol, the ID of a removed member is never reused
 * @param address the {@code host:port} address at which the other members reach this member
 * @param role the member's role in the cluster
 */
public record Member(long id, String address, Role role) {
    /** The role of a member in its cluster. */
    public enum Role {
        /**
         * A voter that is currently the leader. In a list of initial members, this role marks the member that starts
         * the first election.
         */
        LEADER,
        /** A member that votes in elections and counts toward the majority. */
        VOTER,
        /** A non-voting member, which replicates the log, serves reads and forwards proposals. */
        LEARNER
    }

    /**
     * Creates a member description.
     *
     * @throws IllegalArgumentException if the ID is 0 or one of the two highest unsigned values
     */
    public Member {
        if (id == 0) {
            throw new IllegalArgumentException("id: must not be 0");
        }
        if (RawNode.isLocalThread(id)) {
            throw new IllegalArgumentException("id: " + Long.toUnsignedString(id)
                    + " must not be one of the two highest, which are reserved for internal use");
        }
        Objects.requireNonNull(address, "address");
        Objects.requireNonNull(role, "role");
    }

    /** Returns a member with the given ID and {@code host:port} address, and the role {@link Role#VOTER}. */
    public static Member voter(long id, String address) {
        return new Member(id, address, Role.VOTER);
    }
}
