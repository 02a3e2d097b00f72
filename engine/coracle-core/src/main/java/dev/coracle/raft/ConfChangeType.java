package dev.coracle.raft;

/** The operation that one step of a configuration change performs on a node. The wire numbers depend on the codec. */
public enum ConfChangeType {
    /** Adds the node as a voter, or promotes it if it is a learner. */
    ADD_NODE("ConfChangeAddNode", 'v'),
    /** Removes the node, whether it is a voter or a learner. */
    REMOVE_NODE("ConfChangeRemoveNode", 'r'),
    /**
     * Leaves the configuration unchanged, and only carries application data, such as the node's new address. Only
     * etcd's format supports it.
     */
    UPDATE_NODE("ConfChangeUpdateNode", 'u'),
    /** Adds the node as a learner, or demotes it if it is a voter. */
    ADD_LEARNER_NODE("ConfChangeAddLearnerNode", 'l');

    private final String etcdName;
    private final char letter;

    ConfChangeType(String etcdName, char letter) {
        this.etcdName = etcdName;
        this.letter = letter;
    }

    /** Returns the name that etcd uses for this constant in logs and status output. */
    public String etcdName() {
        return etcdName;
    }

    /** Returns the letter that represents this change type in test scripts and printed entries. */
    public char letter() {
        return letter;
    }
}
