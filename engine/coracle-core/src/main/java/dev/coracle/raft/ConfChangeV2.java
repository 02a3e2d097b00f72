package dev.coracle.raft;

import java.util.List;

/**
 * A configuration change that may add or remove any number of nodes (thesis §4). An empty list of changes is a request
 * to exit joint consensus.
 */
public record ConfChangeV2(ConfChangeTransition transition, List<ConfChangeSingle> changes, Bytes context) {
    /** The change that leaves a joint configuration. */
    public static final ConfChangeV2 LEAVE_JOINT = new ConfChangeV2(ConfChangeTransition.AUTO, List.of(), Bytes.EMPTY);

    /** Creates a change with an unmodifiable copy of the steps. */
    public ConfChangeV2 {
        changes = List.copyOf(changes);
    }

    /** Returns a change with the given steps. The change uses a joint configuration only if it has several steps. */
    public static ConfChangeV2 of(ConfChangeSingle... changes) {
        return new ConfChangeV2(ConfChangeTransition.AUTO, List.of(changes), Bytes.EMPTY);
    }

    /** Returns true if this change enters a joint configuration. */
    public boolean entersJoint() {
        return transition != ConfChangeTransition.AUTO || changes.size() > 1;
    }

    /** Returns true if the joint configuration that this change enters is left automatically. */
    public boolean autoLeaves() {
        return transition != ConfChangeTransition.JOINT_EXPLICIT;
    }

    /** Returns true if this change leaves a joint configuration. */
    public boolean leavesJoint() {
        return transition == ConfChangeTransition.AUTO && changes.isEmpty();
    }
}
