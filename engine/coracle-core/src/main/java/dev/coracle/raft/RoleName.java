package dev.coracle.raft;

/** The Raft role of a server (§5.1). The ordinals match etcd's numbers. */
public enum RoleName {
    /** A server that responds to leaders and candidates. */
    FOLLOWER("StateFollower"),
    /** A server that is requesting votes in an election. */
    CANDIDATE("StateCandidate"),
    /** The server that accepts proposals and replicates the log. */
    LEADER("StateLeader"),
    /** A server that is checking whether it could win an election, before it increments its term (thesis §9.6). */
    PRE_CANDIDATE("StatePreCandidate");

    private final String etcdName;

    RoleName(String etcdName) {
        this.etcdName = etcdName;
    }

    /** Returns the name that etcd uses for this constant in logs and status output. */
    public String etcdName() {
        return etcdName;
    }
}
