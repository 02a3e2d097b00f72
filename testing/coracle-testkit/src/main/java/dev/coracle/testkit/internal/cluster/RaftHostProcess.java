package dev.coracle.testkit.internal.cluster;

import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.node.RaftNode;
import dev.coracle.testkit.internal.world.SimProcess;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One process that runs a {@link RaftHost}, and the groups that it declares. */
public final class RaftHostProcess {
    private final SimProcess process;

    /** The IDs of all hosts in the cluster that have completed a start at least once. */
    private final Set<Long> startedIds;

    private final Map<String, GroupType<?, ?, ?>> types = new HashMap<>();
    private final Map<String, RaftNode> nodes = new HashMap<>();
    private final Map<String, DynamicGroupChecker> created = new TreeMap<>();
    private @Nullable RaftNode root;
    private @Nullable RaftHost host;

    RaftHostProcess(SimProcess process, Set<Long> startedIds) {
        this.process = process;
        this.startedIds = startedIds;
    }

    public SimProcess process() {
        return process;
    }

    /** Returns the host, or null until it has started. */
    public @Nullable RaftHost host() {
        return host;
    }

    void setHost(RaftHost started) {
        host = started;
        startedIds.add(started.id());
    }

    /** Returns whether this host has never completed a start with its current host ID. */
    boolean isNew() {
        return root == null || !startedIds.contains(root.id());
    }

    /**
     * Records a Raft node that has started in this process. The first node to start is always that of the root group.
     */
    void onNode(String group, RaftNode node) {
        if (root == null) {
            root = node;
        } else {
            nodes.put(group, node);
        }
    }

    @Nullable
    RaftNode root() {
        return root;
    }

    @Nullable
    RaftNode node(String group) {
        return nodes.get(group);
    }

    /**
     * Returns the groups created at run time that have started a replica in this process, with the latest group for
     * each name.
     */
    Map<String, DynamicGroupChecker> created() {
        return created;
    }

    void declare(String group, GroupType<?, ?, ?> type) {
        types.put(group, type);
    }

    public boolean declares(String group) {
        return types.containsKey(group);
    }

    /** Returns the type with which the process has declared a group or shard. */
    public GroupType<?, ?, ?> type(String group) {
        return Objects.requireNonNull(types.get(group));
    }

    @Nullable
    Raft<?, ?, ?> replica(String group) {
        return host == null || !declares(group)
                ? null
                : host.replica(group, type(group)).orElse(null);
    }
}
