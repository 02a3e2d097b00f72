package dev.coracle.lab.torture;

import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.StartException;
import dev.coracle.etcd.EtcdServer;
import dev.coracle.node.StorageException;
import dev.coracle.store.Store;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The program of a store member's process. Once the member is serving, it reports each change between leader and
 * follower.
 */
final class StoreMemberProgram {
    static final String LEADS = "leads";
    static final String FOLLOWS = "follows";

    /** The number of log entries between snapshots. It is small so that a member that was down needs a snapshot. */
    static final int SNAPSHOT_ENTRIES = 300;

    private static final int POLL_MILLIS = 50;

    private StoreMemberProgram() {}

    /** Runs a store member and its etcd API server until this thread is interrupted or the member stops. */
    static void run(int index, List<String> addresses, Path data, String etcdAddress, Consumer<String> report)
            throws StartException, StorageException, IOException, InterruptedException {
        try (Store store = Store.start(member -> member.raftAddress(addresses.get(index))
                .dataDirectory(data)
                .members(IntStream.range(0, addresses.size())
                        .mapToObj(i -> Member.voter(i + 1, addresses.get(i)))
                        .toList())
                .snapshotEntries(SNAPSHOT_ENTRIES)
                .catchUpEntries(SNAPSHOT_ENTRIES / 3))) {
            EtcdServer server = EtcdServer.builder("http://" + etcdAddress).start(store);
            try (server) {
                reportRoles(store, report);
            }
        }
    }

    private static void reportRoles(Store store, Consumer<String> report) throws InterruptedException {
        Raft<?, ?, ?> raft = store.member().orElseThrow();
        String reported = "";
        while (!raft.stopped().isDone()) {
            String role = raft.isLeader() ? LEADS : FOLLOWS;
            if (!role.equals(reported) && (!reported.isEmpty() || serves(store))) {
                report.accept(role);
                reported = role;
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    private static boolean serves(Store store) {
        try {
            return store.status().revision() > 0;
        } catch (RaftException e) {
            return false;
        }
    }
}
