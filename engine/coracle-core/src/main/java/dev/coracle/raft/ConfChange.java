package dev.coracle.raft;

import java.util.List;

/**
 * A membership change for a single node, in the format that preceded {@link ConfChangeV2}. etcd's raftexample proposes
 * changes in this format.
 */
public record ConfChange(long id, ConfChangeType type, long nodeId, Bytes context) {
    /** Creates a change with a change ID of 0 and an empty context. */
    public ConfChange(ConfChangeType type, long nodeId) {
        this(0, type, nodeId, Bytes.EMPTY);
    }

    /** Returns the equivalent change in the newer {@link ConfChangeV2} format. */
    public ConfChangeV2 asV2() {
        return new ConfChangeV2(ConfChangeTransition.AUTO, List.of(new ConfChangeSingle(type, nodeId)), context);
    }
}
