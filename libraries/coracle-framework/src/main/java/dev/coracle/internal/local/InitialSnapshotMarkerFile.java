package dev.coracle.internal.local;

import dev.coracle.internal.base.FrameworkLogging;
import dev.coracle.node.Disk;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An empty file that a founder creates at its first start, to record that it takes a snapshot before its first command.
 * If a crash prevents that snapshot, the file shows that the commands in the log have not been applied yet. Older
 * versions neither create nor read it.
 */
public record InitialSnapshotMarkerFile(Disk disk, Path directory) {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);
    private static final String NAME = "initial-snapshot";

    public boolean exists() {
        try {
            return disk.exists(directory.resolve(NAME));
        } catch (IOException e) {
            // Opening the snapshots reports an unreadable directory.
            return false;
        }
    }

    /** Creates the file durably. A failure is only logged, because a failed snapshot does not fail a start either. */
    public void create() {
        try {
            disk.createDurably(directory);
            disk.open(directory.resolve(NAME), Disk.Mode.CREATE_OR_TRUNCATE).close();
            disk.syncDirectory(directory);
        } catch (IOException e) {
            LOG.warn(
                    "cannot create {} ({}): check the disk and its permissions", directory.resolve(NAME), e.toString());
        }
    }
}
