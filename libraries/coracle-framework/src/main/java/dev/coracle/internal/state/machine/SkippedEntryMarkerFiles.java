package dev.coracle.internal.state.machine;

import dev.coracle.internal.foundation.settings.LogEntryToSkip;
import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Records which log entries a member skips instead of applying. Each is recorded as an empty file named
 * {@code skip.CLUSTER-INDEX} in the data directory. Older versions ignore these files.
 *
 * <p>The operator selects the entries with the {@code skipEntry} setting, but two cases need the files too. First, the
 * setting includes the cluster ID, and so no longer matches once a recovery has given the cluster a new ID. Second, a
 * backup of a stopped member has no access to the member's settings.
 */
public record SkippedEntryMarkerFiles(Disk disk, Path directory) {
    private static final Pattern NAME = Pattern.compile("skip\\.(0|[1-9a-f][0-9a-f]{0,15})-([1-9]\\d{0,17})");

    /** Returns the indexes of all recorded entries, regardless of their cluster ID. */
    public List<Long> indexes() throws StorageException {
        return read().stream().map(LogEntryToSkip::index).toList();
    }

    /**
     * Creates and deletes {@code skip.*} files at startup, so that there is one for each log entry that the settings
     * ask to skip. A file that names another cluster ID was written before a recovery changed the ID. Such a file is
     * kept if its entry is committed.
     *
     * @param commit the log's commit index
     */
    public void update(List<LogEntryToSkip> configured, long clusterId, long commit) throws StorageException {
        List<LogEntryToSkip> recorded = read();
        try {
            for (LogEntryToSkip entry : recorded) {
                if (entry.clusterId() == clusterId ? !configured.contains(entry) : entry.index() > commit) {
                    disk.delete(pathOf(entry));
                }
            }
            for (LogEntryToSkip entry : configured) {
                if (!recorded.contains(entry)) {
                    if (!disk.exists(directory)) {
                        disk.createDurably(directory);
                    }
                    disk.open(pathOf(entry), Disk.Mode.CREATE_OR_TRUNCATE).close();
                }
            }
            if (!recorded.isEmpty() || !configured.isEmpty()) {
                disk.syncDirectory(directory);
            }
        } catch (IOException e) {
            throw failure("record", e);
        }
    }

    /**
     * Deletes all {@code skip.*} files in the data directory, such as those left by a member that used the directory
     * earlier.
     */
    public void clear() throws StorageException {
        update(List.of(), 0, 0);
    }

    private List<LogEntryToSkip> read() throws StorageException {
        try {
            return (disk.exists(directory) ? disk.list(directory) : List.<String>of())
                    .stream()
                            .map(NAME::matcher)
                            .filter(Matcher::matches)
                            .map(name -> new LogEntryToSkip(
                                    Long.parseUnsignedLong(name.group(1), 16), Long.parseLong(name.group(2))))
                            .toList();
        } catch (IOException e) {
            throw failure("list", e);
        }
    }

    private Path pathOf(LogEntryToSkip entry) {
        return directory.resolve("skip." + entry.toString().replace(':', '-'));
    }

    private StorageException failure(String action, IOException cause) {
        return new StorageException(
                "cannot " + action + " the skipped entries in " + directory + " (" + cause
                        + "): check the disk and its permissions",
                cause);
    }
}
