package dev.coracle.raft.tracker;

/** The mode in which a leader replicates its log to one member. */
public enum ProgressState {
    /**
     * The leader does not know where the member's log matches its own, so it sends one append at a time until one is
     * accepted.
     */
    PROBE("StateProbe"),
    /**
     * The member's log matches the leader's, so the leader pipelines appends without waiting for responses, up to the
     * in-flight limits.
     */
    REPLICATE("StateReplicate"),
    /**
     * The member needs entries that have been compacted, so the leader is sending it a snapshot and has paused appends.
     */
    SNAPSHOT("StateSnapshot");

    private final String etcdName;

    ProgressState(String etcdName) {
        this.etcdName = etcdName;
    }

    /** Returns the name that etcd uses for this constant in logs and status output. */
    public String etcdName() {
        return etcdName;
    }
}
