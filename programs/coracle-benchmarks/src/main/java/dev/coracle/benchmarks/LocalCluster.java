package dev.coracle.benchmarks;

import dev.coracle.Codec;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.StartException;
import dev.coracle.node.StorageException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** An in-process cluster of durable nodes that communicate over loopback and use the default settings. */
public final class LocalCluster implements AutoCloseable {
    private final List<Raft<byte[], @Nullable Void, CountingStateMachine>> members = new CopyOnWriteArrayList<>();
    private boolean closed;

    /** Creates a cluster that has no nodes yet. */
    public LocalCluster() {}

    /**
     * Starts the nodes one at a time, each in its own subdirectory of {@code directory}. The first bootstraps the
     * cluster, and the others join it.
     *
     * @throws IllegalStateException if this cluster is closed
     */
    public void start(int nodes, Path directory) throws StartException, StorageException {
        for (int number = 1; number <= nodes; number++) {
            add(directory.resolve("node-" + number));
        }
    }

    private synchronized void add(Path directory) throws StartException, StorageException {
        if (closed) {
            throw new IllegalStateException("the cluster is closed");
        }
        var builder = Raft.builder(new CountingStateMachine(), Codec.bytes(), Codec.nothing())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory);
        members.add(
                members.isEmpty()
                        ? builder.bootstrap().start()
                        : builder.join(members.get(0).raftAddress()).start());
    }

    /** Returns the members in the order in which they were started. */
    List<Raft<byte[], @Nullable Void, CountingStateMachine>> members() {
        return members;
    }

    /** Returns the leader. If there is none yet, waits for one by sending a request. */
    public Raft<byte[], @Nullable Void, CountingStateMachine> leader() {
        while (true) {
            for (Raft<byte[], @Nullable Void, CountingStateMachine> member : members) {
                if (member.leader()
                        .map(Member::id)
                        .filter(id -> id == member.id())
                        .isPresent()) {
                    return member;
                }
            }
            members.get(0).propose(new byte[1]).join();
        }
    }

    /** Returns the total number of log syncs of all members so far. */
    long syncs() {
        long sum = 0;
        for (Raft<byte[], @Nullable Void, CountingStateMachine> member : members) {
            sum += member.status().syncs();
        }
        return sum;
    }

    /** Stops all members. May be called again, and by any thread. */
    @Override
    public synchronized void close() {
        closed = true;
        members.forEach(Raft::close);
    }
}
