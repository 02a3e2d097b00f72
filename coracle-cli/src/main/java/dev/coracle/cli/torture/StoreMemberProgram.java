package dev.coracle.cli.torture;

import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.StartException;
import dev.coracle.node.StorageException;
import dev.coracle.store.Store;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** What the process of a store's member runs. Once it serves, it reports whether it leads, whenever that changes. */
final class StoreMemberProgram {
    static final String LEADS = "leads";
    static final String FOLLOWS = "follows";

    private static final int POLL_MILLIS = 50;

    private StoreMemberProgram() {}

    /** Runs until the thread is interrupted, or the member stops. */
    static void run(int index, List<String> addresses, Path data, Consumer<String> report)
            throws StartException, StorageException, InterruptedException {
        try (Store store = Store.start(member -> member.raftAddress(addresses.get(index))
                .dataDirectory(data)
                .members(IntStream.range(0, addresses.size())
                        .mapToObj(i -> Member.voter(i + 1, addresses.get(i)))
                        .toList())
                // Small, so that a member that was away needs a snapshot.
                .snapshotEntries(300)
                .catchUpEntries(100))) {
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
    }

    private static boolean serves(Store store) {
        try {
            return store.status().revision() > 0;
        } catch (RaftException e) {
            return false;
        }
    }
}
