package dev.coracle.raft.quorum;

/** The current result of an election. */
public enum VoteResult {
    /** The result depends on votes that are still outstanding. */
    PENDING("VotePending"),
    /** Too many voters have rejected the candidate for it to get a majority. */
    LOST("VoteLost"),
    /** A majority has voted for the candidate. */
    WON("VoteWon");

    private final String etcdName;

    VoteResult(String etcdName) {
        this.etcdName = etcdName;
    }

    /** Returns the name that etcd uses for this constant in logs and status output. */
    public String etcdName() {
        return etcdName;
    }
}
