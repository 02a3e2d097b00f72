package dev.coracle.codec.internal;

/** The role with which a member of a raftify (Rust) cluster starts. The ordinals are the numbers on the wire. */
public enum InitialRole {
    /** A voter that is the leader from the start. At most one member has this role. */
    LEADER,
    /** A member that starts as a voting follower. */
    VOTER,
    /** A member that starts as a non-voting learner. */
    LEARNER
}
