package dev.coracle.internal.inspect;

import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.hosts.directory.HostDirectoryReader;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.CodecSchemaFile;
import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import dev.coracle.wal.internal.tools.WalContents;
import dev.coracle.wal.internal.tools.WalLocation;
import dev.coracle.wal.internal.tools.WalVerdict;
import dev.coracle.wal.shared.ReadOnlyGroupLog;
import dev.coracle.wal.shared.ReadOnlySharedLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the log in a directory, and opens it for reading.
 *
 * @param group the hosted group whose log to open, or null for the root group
 */
public record LogFinder(Disk disk, @Nullable String group) {
    /** Processes a log that was found. */
    public interface Action {
        void on(InspectedLog found) throws StorageException, IOException;
    }

    /**
     * Opens the Raft log in {@code directory} and passes it to {@code action}. Returns the exit status for the
     * command-line tool.
     */
    public int read(Path directory, Consumer<String> notes, Action action) {
        try {
            if (ReadOnlySharedLog.isIn(disk, directory)) {
                return readHost(directory, notes, action);
            }
            if (group != null) {
                notes.accept(
                        "not a log: " + directory + " is not a host's directory, so it has no group \"" + group + "\"");
                return WalVerdict.NO_LOG.exitStatus();
            }
            Optional<WalLocation> location = WalLocation.find(disk, directory, null);
            if (location.isEmpty()) {
                notes.accept("not a log: there is none in " + directory + ", nor in wal or member/wal there");
                return WalVerdict.NO_LOG.exitStatus();
            }
            notes.accept("found " + location.get().describe());
            try (WalContents contents = WalContents.read(disk, location.get())) {
                contents.notes().forEach(notes);
                ClusterIdentityFile file = ownFile(location.get(), notes);
                action.on(new InspectedLog(
                        ReadOnlyGroupLog.of(location.get(), contents),
                        file,
                        file == null ? ApplicationKindCompatibility.NONE : file.kind(),
                        null,
                        null,
                        file == null
                                ? WriterSchema.UNKNOWN
                                : CodecSchemaFile.readStopped(
                                        disk,
                                        location.get()
                                                .log()
                                                .toAbsolutePath()
                                                .resolve("..")
                                                .normalize())));
                contents.damage().ifPresent(damage -> notes.accept("damaged, later entries are not shown: " + damage));
                return (contents.damage().isEmpty() ? WalVerdict.SOUND : WalVerdict.DAMAGED).exitStatus();
            }
        } catch (StorageException | IOException e) {
            notes.accept("cannot be read: " + e.getMessage());
            return WalVerdict.DAMAGED.exitStatus();
        }
    }

    private int readHost(Path directory, Consumer<String> notes, Action action) throws StorageException, IOException {
        HostDirectoryReader host = HostDirectoryReader.read(disk, directory);
        notes.accept("found host " + directory);
        host.notes().forEach(notes);
        if (group == null) {
            action.on(new InspectedLog(
                    host.root(), host.file(), ApplicationKindCompatibility.HOST, host, null, WriterSchema.UNKNOWN));
        } else if (host.groups().contains(group)) {
            action.on(new InspectedLog(
                    host.log(group),
                    host.file(),
                    host.metadata(group).traits().kind(),
                    host,
                    group,
                    host.schemaOf(disk, group)));
        } else {
            notes.accept("not a log: " + host.noSuchGroup(group));
            return WalVerdict.NO_LOG.exitStatus();
        }
        return WalVerdict.SOUND.exitStatus();
    }

    /** Reads the cluster file next to the log. Returns null if there is none or it cannot be read. */
    private @Nullable ClusterIdentityFile ownFile(WalLocation location, Consumer<String> notes) throws IOException {
        Path parent = location.log().toAbsolutePath().getParent();
        if (parent == null || !disk.exists(parent.resolve(ClusterIdentityFile.NAME))) {
            return null;
        }
        try {
            return ClusterIdentityFile.read(disk, parent);
        } catch (StorageException e) {
            notes.accept(e.getMessage());
            return null;
        }
    }
}
