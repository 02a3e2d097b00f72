package dev.coracle.internal.checkpoint;

import dev.coracle.internal.base.Logging;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The directory in which a machine works. Nothing in it is synced or trusted. Only the applier changes it. */
final class WorkingDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);
    private static final String NAME = "state";

    /** An empty file beside the directory. Without it, a directory of this name is the user's own. */
    private static final String MARKER = NAME + ".disposable";

    private final Disk disk;
    private final Path parent;
    private final FileTree tree;
    private final Checkpoints checkpoints;
    private boolean warnedOfCopies;

    WorkingDirectory(Disk disk, Path dataDirectory, Checkpoints checkpoints) {
        this.disk = disk;
        this.parent = dataDirectory;
        this.tree = new FileTree(disk, dataDirectory.resolve(NAME));
        this.checkpoints = checkpoints;
    }

    Path path() {
        return tree.root();
    }

    /** Tells whether a checkpoint's file is a link to the file of that name here. */
    boolean shares(String name, Disk.@Nullable Attributes file) throws IOException {
        return tree.has(name, file);
    }

    /** Creates the directory, or deletes what is in it. */
    void clear() throws IOException, StorageException {
        checkpoints.requireOpen();
        disk.createDirectories(path());
        Path marker = parent.resolve(MARKER);
        if (!disk.exists(marker)) {
            if (!disk.list(path()).isEmpty()) {
                throw new StorageException(path() + " holds files that no member has put there, and a DiskStateMachine"
                        + " empties that directory at every start. Move them elsewhere");
            }
            disk.open(marker, Disk.Mode.CREATE_NEW).close();
        }
        disk.syncDirectory(parent);
        tree.deleteContents();
    }

    /** Links the files that never change, and copies the others. */
    void fill(Checkpoint checkpoint, Predicate<String> neverChanges) throws IOException, StorageException {
        tree.createDirectories(checkpoint.list());
        for (FileList.File file : checkpoint.list().files()) {
            if (!neverChanges.test(file.name())) {
                copy(checkpoint, file);
                continue;
            }
            try {
                disk.link(checkpoint.tree().path(file.name()), tree.path(file.name()));
            } catch (IOException noLink) {
                copy(checkpoint, file);
                warnOfCopies(noLink.toString());
            }
        }
    }

    private void copy(Checkpoint checkpoint, FileList.File file) throws IOException, StorageException {
        try (DiskFile copy = disk.open(tree.path(file.name()), Disk.Mode.CREATE_NEW)) {
            FileList.File found = checkpoint.tree().read(file.name(), (piece, position) -> {
                checkpoints.requireOpen();
                copy.write(piece, position);
            });
            if (!found.equals(file)) {
                throw checkpoint.damaged(file, Checkpoint.WRONG_CHECKSUM);
            }
        }
    }

    /** Writes the files from their bytes in a stream. */
    void fill(FileList list, InputStream bytes) throws IOException {
        tree.createDirectories(list);
        try (Unpacker unpacker = new Unpacker(tree, list)) {
            bytes.transferTo(unpacker);
            unpacker.finish();
        }
    }

    /** Notes that a checkpoint does not share a file that never changes. The engine may just have deleted it. */
    void onUnshared(String name) throws IOException {
        if (tree.find(name) != null) {
            warnOfCopies("the checkpoint has a copy of " + name);
        }
    }

    private void warnOfCopies(String cause) {
        if (!warnedOfCopies) {
            warnedOfCopies = true;
            LOG.warn(
                    "files that never change are copied and not linked between {} and its checkpoints, so starts and"
                            + " snapshots cost the whole state: {}. Keep the data directory on one file system that has"
                            + " hard links",
                    path(),
                    cause);
        }
    }
}
