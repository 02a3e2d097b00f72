package dev.coracle;

import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import java.nio.file.Path;

/**
 * Opens a custom Raft log storage to replace the default write-ahead log files; see {@link RaftBuilder#logStore}. The
 * storage must fulfill the whole contract of {@link LogStore}, because the cluster's safety depends on it. Verify an
 * implementation with the tests in the {@code coracle-contracts} module.
 */
@FunctionalInterface
public interface LogStoreFactory {
    /**
     * Opens a member's log, or creates it if it does not exist. Called once per start of the member, after its data
     * directory has been locked.
     *
     * @param directory a directory reserved for the log, which does not exist at the first start. The implementation
     *     must keep at least one file in it once the log has been created
     * @param snapshots the member's snapshot store, from which the log reads the latest snapshot during recovery
     * @return the log, which must use group ID 0; the member closes it
     * @throws StorageException if the log cannot be opened, or if data that may have been acknowledged is missing
     */
    LogStore open(Path directory, SnapshotStore snapshots) throws StorageException;
}
