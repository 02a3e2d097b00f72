package dev.coracle.race.jraft;

import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkNodeConfig;
import dev.coracle.race.ClusterTimeoutSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** SOFAJRaft with its default log storage, RocksDB, and its default options. */
public final class JRaftNode implements BenchmarkNode {
    private static final String GROUP = "race";
    private static final int POLL_MILLIS = 10;

    private final com.alipay.sofa.jraft.Node node;

    /** Starts the node. */
    public JRaftNode(BenchmarkNodeConfig place) throws InterruptedException {
        List<PeerId> peers = peers(place.site());
        RaftGroupService service =
                new RaftGroupService(GROUP, peers.get(place.number()), options(peers, place.folder()));
        node = service.start();
        service.getRpcServer().registerProcessor(new CommandProcessor(node));
        if (place.site().timeouts() == ClusterTimeoutSettings.LONG) {
            // Set the long election timeout only after a leader has been elected. If it were set from the start, the
            // first election would be delayed by that timeout too.
            while (node.getLeaderId() == null) {
                Thread.sleep(POLL_MILLIS);
            }
            node.resetElectionTimeoutMs((int) ClusterTimeoutSettings.PAUSE.toMillis());
        }
    }

    /** Returns the addresses of all nodes, ordered by node number. */
    static List<PeerId> peers(BenchmarkClusterConfig site) {
        return IntStream.range(0, COUNT)
                .mapToObj(node -> new PeerId(BenchmarkClusterConfig.HOST, site.port(node)))
                .toList();
    }

    private static NodeOptions options(List<PeerId> peers, Path folder) {
        RaftOptions raft = new RaftOptions();
        // Sync each write to disk. This is JRaft's default, but it is set explicitly because a fair comparison depends
        // on it.
        raft.setSync(true);
        NodeOptions options = new NodeOptions();
        options.setRaftOptions(raft);
        // This timeout is equal to JRaft's default.
        options.setElectionTimeoutMs((int) ClusterTimeoutSettings.ELECTION.toMillis());
        options.setInitialConf(new Configuration(peers));
        options.setFsm(new JRaftCountingStateMachine());
        options.setLogUri(folder.resolve("log").toString());
        options.setRaftMetaUri(folder.resolve("meta").toString());
        options.setSnapshotUri(folder.resolve("snapshots").toString());
        return options;
    }

    @Override
    public boolean isLeading() {
        return node.isLeader();
    }

    @Override
    public CompletableFuture<?> propose(byte[] command) {
        CompletableFuture<@Nullable Void> answer = new CompletableFuture<>();
        node.apply(new Task(ByteBuffer.wrap(command), status -> {
            if (status.isOk()) {
                answer.complete(null);
            } else {
                answer.completeExceptionally(new IOException(status.toString()));
            }
        }));
        return answer;
    }
}
