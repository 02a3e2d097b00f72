package dev.coracle.internal.checkpoint;

import dev.coracle.internal.base.Logging;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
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

    boolean has(String name) throws IOException {
        return tree.find(name) != null;
    }

    /** Tells whether a file is one of those that are here now, under whatever name. */
    Predicate<Disk.@Nullable Attributes> files() throws IOException {
        Set<Object> identities = new HashSet<>();
        tree.collectIdentities(identities);
        return file -> file != null && file.identity() != null && identities.contains(file.identity());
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

    /** Links the files that never change and that the machine has linked itself, and copies the others. */
    void fill(Checkpoint checkpoint, Predicate<String> neverChanges) throws IOException, StorageException {
        tree.createDirectories(checkpoint.list());
        Set<String> copies = CopyList.read(checkpoint);
        for (FileList.File file : checkpoint.list().files()) {
            if (file.name().equals(CopyList.NAME)) {
                continue;
            }
            if (copies.contains(file.name()) || !neverChanges.test(file.name())) {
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
            checkpoint.read(file, (piece, position) -> {
                checkpoints.requireOpen();
                copy.write(piece, position);
            });
        }
    }

    /** Writes the files from their bytes in a stream. */
    void fill(FileList list, InputStream bytes) throws IOException {
        tree.createDirectories(list);
        try (Unpacker unpacker = new Unpacker(tree, list)) {
            bytes.transferTo(unpacker);
            unpacker.finish();
        }
        if (has(CopyList.NAME)) {
            disk.delete(tree.path(CopyList.NAME));
        }
    }

    void warnOfCopies(String cause) {
        if (!warnedOfCopies) {
            warnedOfCopies = true;
            LOG.warn(
                    "files are copied and not linked between {} and its checkpoints, so starts and snapshots cost the"
                            + " whole state: {}. A file is linked only if checkpoint links it, neverChanges is true for"
                            + " it, and the data directory is on one file system that has hard links",
                    path(),
                    cause);
        }
    }
}
