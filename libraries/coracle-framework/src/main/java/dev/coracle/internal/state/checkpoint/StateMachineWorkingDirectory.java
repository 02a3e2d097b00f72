package dev.coracle.internal.state.checkpoint;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.Directories;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory in which a disk-based state machine keeps its live files. Its contents are neither synced nor trusted
 * after a restart. Only the state machine's thread changes the directory, which may be a symbolic link or a mount
 * point.
 */
public final class StateMachineWorkingDirectory {
    public static final String NAME = "state";

    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /**
     * The name of the subdirectory in which the state machine keeps its files if the working directory also contains
     * other entries, such as {@code lost+found}.
     */
    static final String SUBDIRECTORY = "work";

    /**
     * The name of an empty marker file next to the working directory. If the marker exists, Coracle may delete the
     * directory's contents. Otherwise the contents belong to the user.
     */
    static final String MARKER = NAME + ".disposable";

    /** The parts of a data directory that must not be located inside the working directory. */
    private static final List<String> DURABLE_PARTS = List.of("lock", "wal", "log", "snap", CheckpointDirectories.NAME);

    private final Disk disk;
    private final Path parent;
    private final Path root;
    private final CheckpointDirectories checkpoints;

    /**
     * The directory tree that holds the state machine's files. This reference does not change after the first call to
     * {@link #clear}.
     */
    private volatile DirectoryTree tree;

    private boolean claimed;

    /**
     * Whether the checkpoints directory and this working directory are on different volumes. If so, the state machine
     * cannot hard-link its files into the checkpoints directory.
     */
    private boolean apart;

    private long stages;
    private boolean warnedOfCopies;

    StateMachineWorkingDirectory(Disk disk, Path dataDirectory, CheckpointDirectories checkpoints) {
        this.disk = disk;
        this.parent = dataDirectory;
        this.root = dataDirectory.resolve(NAME);
        this.tree = new DirectoryTree(disk, root);
        this.checkpoints = checkpoints;
    }

    Path path() {
        return tree.root();
    }

    boolean has(String name) throws IOException {
        return tree.find(name) != null;
    }

    long sizeBytes() throws IOException {
        return tree.files().values().stream().mapToLong(Disk.Attributes::size).sum();
    }

    /**
     * Returns a predicate on a file's attributes. It tests whether the working directory currently contains that file,
     * or a hard link to it.
     */
    Predicate<Disk.@Nullable Attributes> files() throws IOException {
        Set<Object> identities = new HashSet<>();
        tree.collectIdentities(identities);
        return file -> file != null && file.identity() != null && identities.contains(file.identity());
    }

    /** Creates the directory, or deletes its contents. */
    void clear() throws IOException, StorageException {
        checkpoints.requireOpen();
        if (!claimed) {
            choosePath();
            claimed = true;
        }
        disk.createDirectories(path());
        tree.deleteContents();
    }

    /** Empties the working directory, and chooses the path that the state machine will use. */
    private void choosePath() throws IOException, StorageException {
        Directories.deleteContents(disk, claim(disk, parent));
        Path published = parent.resolve(CheckpointDirectories.NAME);
        apart = !disk.isSameVolume(root, disk.exists(published) ? published : parent);
        if (apart || !disk.list(root).isEmpty()) {
            tree = new DirectoryTree(disk, root.resolve(SUBDIRECTORY));
        }
        if (apart) {
            warnOfCopies("they are on different volumes");
        }
    }

    /**
     * Creates the working directory in {@code parent}, records that Coracle may empty it, and returns its path. Throws
     * instead if the directory may contain files that the state machine did not create.
     */
    static Path claim(Disk disk, Path parent) throws IOException, StorageException {
        Path root = parent.resolve(NAME);
        disk.createDirectories(root);
        requireOwnPlace(disk, parent, root);
        Path marker = parent.resolve(MARKER);
        if (!disk.exists(marker)) {
            if (!Directories.contents(disk, root).isEmpty()) {
                throw new StorageException(root
                        + " holds files that Coracle did not create, and a DiskStateMachine empties that directory at"
                        + " every start. Move them elsewhere");
            }
            disk.open(marker, Disk.Mode.CREATE_NEW).close();
        }
        disk.syncDirectory(parent);
        return root;
    }

    /**
     * Throws if the working directory is a link or mount that contains the member's log, snapshots or lock file,
     * because emptying the directory would delete them.
     */
    private static void requireOwnPlace(Disk disk, Path parent, Path root) throws IOException, StorageException {
        Path real = disk.realPath(root);
        Disk.Attributes own = disk.attributes(real);
        for (String name : DURABLE_PARTS) {
            Path part = parent.resolve(name);
            if (!disk.exists(part)) {
                continue;
            }
            for (Path above = disk.realPath(part); above != null; above = above.getParent()) {
                if (above.equals(real) || own.isSameFile(disk.attributes(above))) {
                    throw new StorageException(root + " leads to a directory that also holds " + part + ", and a"
                            + " DiskStateMachine empties it at every start. Give it a directory of its own");
                }
            }
        }
    }

    /**
     * Returns a new staging path for a checkpoint on the working directory's volume, or null if the checkpoint can be
     * created directly in the checkpoints directory.
     */
    @Nullable
    DirectoryTree newStage() {
        return apart ? new DirectoryTree(disk, root.resolve("checkpoint-" + ++stages)) : null;
    }

    /**
     * Copies a checkpoint from its temporary (staging) directory to {@code target}, which is on the volume where
     * checkpoints are kept. Called on the snapshot writer thread.
     */
    void copyStage(DirectoryTree stage, Map<String, Disk.Attributes> files, DirectoryTree target) throws IOException {
        disk.createDirectories(target.root());
        for (Map.Entry<String, Disk.Attributes> file : files.entrySet()) {
            Path path = target.path(file.getKey());
            disk.createDirectories(Objects.requireNonNull(path.getParent()));
            try (DiskFile copy = disk.open(path, Disk.Mode.CREATE_NEW)) {
                stage.read(file.getKey(), (piece, position) -> {
                    checkpoints.requireOpen();
                    copy.write(piece, position);
                });
            }
            if (!file.getValue().equals(stage.find(file.getKey()))) {
                throw new IOException(stage.path(file.getKey()) + " was modified. If the state machine writes to it,"
                        + " checkpoint must copy it and neverChanges must be false for it");
            }
        }
    }

    /** Deletes a staging directory, unless the member has been closed. The next start deletes any leftovers. */
    void deleteStage(DirectoryTree stage) {
        try {
            checkpoints.requireOpen();
            stage.delete();
        } catch (IOException e) {
            LOG.debug("{} could not be deleted", stage.root(), e);
        }
    }

    /**
     * Fills the working directory from a checkpoint. A file is hard-linked only if two conditions hold:
     * {@code neverChanges} accepts its name, and the file was hard-linked rather than copied when the checkpoint was
     * made. All other files are copied.
     */
    void fill(Checkpoint checkpoint, Predicate<String> neverChanges) throws IOException, StorageException {
        tree.createDirectories(checkpoint.list());
        Set<String> copies = CopiedFilesManifest.read(checkpoint);
        for (CheckpointFileList.File file : checkpoint.list().files()) {
            if (file.name().equals(CopiedFilesManifest.NAME)) {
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

    private void copy(Checkpoint checkpoint, CheckpointFileList.File file) throws IOException, StorageException {
        try (DiskFile copy = disk.open(tree.path(file.name()), Disk.Mode.CREATE_NEW)) {
            checkpoint.read(file, (piece, position) -> {
                checkpoints.requireOpen();
                copy.write(piece, position);
            });
        }
    }

    /** Fills the directory from a stream of the files' concatenated contents. */
    void fill(CheckpointFileList list, InputStream bytes) throws IOException {
        tree.createDirectories(list);
        try (CheckpointFileExtractor unpacker = new CheckpointFileExtractor(tree, list)) {
            bytes.transferTo(unpacker);
            unpacker.finish();
        }
        if (has(CopiedFilesManifest.NAME)) {
            disk.delete(tree.path(CopiedFilesManifest.NAME));
        }
    }

    void warnOfCopies(String cause) {
        if (!warnedOfCopies) {
            warnedOfCopies = true;
            LOG.warn(
                    "files are copied and not linked between {} and its checkpoints, so starts and snapshots"
                            + " copy the whole state: {}. A file is linked only if checkpoint links it, neverChanges is"
                            + " true for it, and the data directory is on one file system that has hard links",
                    path(),
                    cause);
        }
    }
}
