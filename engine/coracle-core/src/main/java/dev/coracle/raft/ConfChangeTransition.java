package dev.coracle.raft;

/**
 * Determines whether a configuration change uses joint consensus, and how the joint configuration is left (thesis
 * §4.3). The ordinals are the numbers on the wire.
 */
public enum ConfChangeTransition {
    /**
     * Applies a change to a single node directly. A change with several steps goes through a joint configuration, which
     * the leader then leaves automatically.
     */
    AUTO("ConfChangeTransitionAuto"),
    /** Always uses a joint configuration, which is left automatically. */
    JOINT_IMPLICIT("ConfChangeTransitionJointImplicit"),
    /** Always uses a joint configuration, which the application must leave by proposing an empty change. */
    JOINT_EXPLICIT("ConfChangeTransitionJointExplicit");

    private final String etcdName;

    ConfChangeTransition(String etcdName) {
        this.etcdName = etcdName;
    }

    /** Returns the name that etcd uses for this constant in logs and status output. */
    public String etcdName() {
        return etcdName;
    }
}
