package dev.coracle.testkit.internal.cluster;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.RaftNode;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.check.CallDeadlineChecker;
import dev.coracle.testkit.internal.check.LogAfterPowerLoss;
import dev.coracle.testkit.internal.check.SharedLogReader;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks the votes and logs of a group that was created at run time rather than declared by the hosts. Recovering or
 * restoring the group creates a new instance of this class.
 */
final class DynamicGroupChecker extends RaftGroupTracker<byte[], byte[]> {
    private final String name;
    private final Map<Integer, World.Replica> replicas = new HashMap<>();
    private final Map<Integer, RaftNode> nodes = new HashMap<>();

    DynamicGroupChecker(SimulationEnvironment processes, CallDeadlineChecker calls, World.Replica first) {
        super(
                processes,
                calls,
                (invariant, text) ->
                        processes.violated(invariant, first.group() + ", cluster " + first.clusterId() + ": " + text),
                Codec.bytes(),
                Codec.bytes());
        name = first.group();
        if (!first.firstMembers().isEmpty()) {
            raftChecker().onFirstVoters(new TreeSet<>(first.firstMembers()));
        }
    }

    void onStart(int host, World.Replica replica) {
        replicas.put(host, replica);
        nodes.remove(host);
        SimProcess process = processes.process(host);
        process.observe(replica.groupId(), traffic());
        process.atEnd(() -> nodes.remove(host));
    }

    void onNode(int host, RaftNode node) {
        nodes.put(host, node);
    }

    @Override
    String title() {
        return name + " ";
    }

    @Override
    public @Nullable Raft<byte[], byte[], StateMachine<byte[], byte[]>> member(int host) {
        return null;
    }

    @Override
    public @Nullable RaftNode node(int host) {
        return nodes.get(host);
    }

    @Override
    public Path directory(int host) {
        return MemberFilePaths.replica(key(host));
    }

    @Override
    LogAfterPowerLoss openLog(int host, LogAfterPowerLoss.Listener listener) {
        return SharedLogReader.open(processes.host(host).disk(), key(host), listener);
    }

    private long key(int host) {
        return Objects.requireNonNull(replicas.get(host)).key();
    }
}
