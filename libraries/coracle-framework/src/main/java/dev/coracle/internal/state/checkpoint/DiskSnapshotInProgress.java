package dev.coracle.internal.state.checkpoint;

import dev.coracle.DiskStateMachine;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.state.machine.StateMachineSnapshotter;
import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a disk-based state machine that is still being created. Such a snapshot consists of a checkpoint, which
 * is a directory of files.
 *
 * <p>First, the state machine creates the checkpoint on the state machine's thread. Then the snapshot writer checksums
 * and syncs each file that the previous checkpoint does not also contain. Finally, the writer publishes the directory,
 * and writes the list of its files.
 */
final class DiskSnapshotInProgress implements StateMachineSnapshotter.PinnedFiles {
    /**
     * The maximum number of bytes that a checkpoint may copy instead of hard-linking before a warning is logged. Some
     * copying is normal, because a storage engine may link small files that the state machine does not declare as
     * immutable.
     */
    private static final long NEGLIGIBLE_BYTES = 1 << 20;

    private final CheckpointDirectories checkpoints;
    private final CheckpointDirectories.Hold hold;
    private final StateMachineWorkingDirectory working;
    private final Consumer<StorageException> stop;
    private final LongConsumer onPublished;

    /** The checkpoint that was taken, or null if {@link #take} failed with {@link #failure}. */
    private @Nullable Taken taken;

    private @Nullable IOException failure;
    private long copiedBytes;

    /**
     * The temporary directory in which the state machine creates the checkpoint. It is needed only if the state
     * machine's files and the checkpoints are on different volumes, and is null otherwise.
     */
    private @Nullable DirectoryTree stage;

    /**
     * The files of a checkpoint that the state machine has just created.
     *
     * @param files the attributes of the checkpoint's files, recorded before the next command was applied
     * @param copies the names of the files that are copies rather than hard links
     */
    private record Taken(DirectoryTree tree, SortedMap<String, Disk.Attributes> files, Set<String> copies) {}

    /**
     * Prepares a checkpoint at the given index.
     *
     * @param onPublished receives the total size of the files once the checkpoint is published
     */
    DiskSnapshotInProgress(
            CheckpointDirectories checkpoints,
            long index,
            StateMachineWorkingDirectory working,
            Consumer<StorageException> stop,
            LongConsumer onPublished) {
        this.checkpoints = checkpoints;
        this.hold = checkpoints.hold(index);
        this.working = working;
        this.stop = stop;
        this.onPublished = onPublished;
    }

    /**
     * Asks the state machine to create the checkpoint. Called on the state machine's thread. A failure is reported
     * later by {@link #writeTo}.
     */
    void take(DiskStateMachine<?, ?> machine) {
        try {
            stage = working.newStage();
            DirectoryTree tree = stage == null ? hold.newTemporary() : stage;
            machine.checkpoint(tree.root());
            if (!tree.disk().exists(tree.root())) {
                throw new IOException("checkpoint(target) must create the directory " + tree.root());
            }
            if (tree.files().isEmpty() && working.sizeBytes() > 0) {
                throw new IOException("checkpoint(target) has saved none of the files in " + working.path()
                        + ". If they hold no state, write an empty file");
            }
            Set<String> copies = separateCopies(tree, machine);
            taken = new Taken(tree, tree.files(), copies);
        } catch (Throwable e) {
            failure = new IOException(
                    "the state machine's checkpoint failed: " + ApplicationCodeInvoker.describe(e)
                            + ". The log keeps all commands until a later one succeeds",
                    e);
        }
    }

    /**
     * Replaces the checkpoint's hard links to mutable files with copies, so that later writes by the state machine
     * cannot change the checkpoint. A link is kept only if the state machine declares that the file never changes.
     * Returns the names of all files in the checkpoint that are copies.
     */
    private Set<String> separateCopies(DirectoryTree tree, DiskStateMachine<?, ?> machine) throws IOException {
        Set<String> copies = new TreeSet<>();
        Predicate<Disk.@Nullable Attributes> inUse = working.files();
        long unlinkedBytes = 0;
        for (Map.Entry<String, Disk.Attributes> file : tree.files().entrySet()) {
            String name = file.getKey();
            boolean linked = inUse.test(file.getValue());
            boolean neverChanges = machine.neverChanges(name);
            if (linked && neverChanges) {
                continue;
            }
            copies.add(name);
            copiedBytes += file.getValue().size();
            if (file.getValue().identity() == null) {
                // The file system cannot tell whether this file is a hard link. To be safe, replace it with a copy,
                // unless the state machine declares that the file never changes.
                if (!neverChanges) {
                    tree.separate(name);
                }
            } else if (linked) {
                tree.replace(name, tree, false);
                unlinkedBytes += file.getValue().size();
                if (unlinkedBytes > NEGLIGIBLE_BYTES) {
                    working.warnOfCopies("neverChanges is false for " + name);
                }
            } else if (neverChanges && working.has(name)) {
                // Warn that the checkpoint has a copy of an immutable file instead of a hard link. Do not warn if the
                // file is no longer in the working directory: it was probably linked, and the storage engine has just
                // deleted the original.
                working.warnOfCopies("the checkpoint has a copy of " + name);
            }
        }
        CopiedFilesManifest.write(tree, copies);
        copies.add(CopiedFilesManifest.NAME);
        return copies;
    }

    @Override
    public void writeTo(OutputStream out) throws IOException {
        if (taken == null) {
            throw Objects.requireNonNull(failure);
        }
        if (stage != null) {
            DirectoryTree copy = hold.newTemporary();
            working.copyStage(stage, taken.files(), copy);
            taken = new Taken(copy, copy.files(), taken.files().keySet());
            copiedBytes = taken.files().values().stream()
                    .mapToLong(Disk.Attributes::size)
                    .sum();
        }
        Map<String, CheckpointFileList.File> unchanged = unchangedFiles(taken);
        List<CheckpointFileList.File> files = new ArrayList<>();
        for (String name : taken.files().keySet()) {
            CheckpointFileList.File known = unchanged.get(name);
            files.add(known == null ? seal(taken, name) : known);
        }
        CheckpointFileList list;
        try {
            list = new CheckpointFileList(files);
        } catch (MalformedException e) {
            throw new IOException("the state machine's checkpoint is refused: " + e.getMessage(), e);
        }
        list.write(out);
        hold.publish(taken.tree(), list);
        onPublished.accept(list.totalBytes());
    }

    /**
     * Returns the files that the new checkpoint shares with the previous checkpoint through hard links. Equal names are
     * not enough, because a storage engine may reuse a name. The file system must report that both are the same file.
     */
    private Map<String, CheckpointFileList.File> unchangedFiles(Taken next) throws IOException {
        Map<String, CheckpointFileList.File> unchanged = new HashMap<>();
        Checkpoint previous = checkpoints.newest();
        if (previous != null) {
            Predicate<Disk.@Nullable Attributes> inUse = working.files();
            for (CheckpointFileList.File file : previous.list().files()) {
                Disk.Attributes found = previous.tree().find(file.name());
                boolean shared = next.tree().has(file.name(), found);
                if ((shared || inUse.test(found)) && previous.faultOf(file, false) != null) {
                    StorageException reason = modified(previous.tree(), file.name());
                    if (shared) {
                        throw stopNow(reason);
                    }
                    // A bug in the state machine has modified a file of the previous checkpoint, so the member must
                    // stop. Delay the stop until the new checkpoint is recorded. The new checkpoint has an intact copy
                    // of the file, so the application can restart from that checkpoint once the bug is fixed.
                    checkpoints.afterNextPurge(() -> stop.accept(reason));
                }
                if (shared) {
                    unchanged.put(file.name(), file);
                }
            }
        }
        return unchanged;
    }

    private CheckpointFileList.File seal(Taken next, String name) throws IOException {
        CheckpointFileList.File file = next.tree().read(name, (piece, position) -> checkpoints.requireOpen());
        try {
            next.tree().sync(name);
        } catch (IOException e) {
            // Stop the member if a file that is hard-linked to the live state fails to sync. The OS may have dropped
            // the dirty pages, and the next sync would succeed without them.
            throw next.copies().contains(name)
                    ? e
                    : stopNow(new StorageException(
                            "cannot sync " + next.tree().path(name) + ": " + e.getMessage()
                                    + ". Nothing is lost: check the system log for disk errors, then restart the member",
                            e));
        }
        if (!Objects.equals(next.tree().find(name), next.files().get(name))) {
            throw stopNow(modified(next.tree(), name));
        }
        return file;
    }

    private static StorageException modified(DirectoryTree checkpoint, String name) {
        return new StorageException("the checkpoint's file " + checkpoint.path(name)
                + " was modified. If the state machine writes to it, checkpoint must copy it and neverChanges must be"
                + " false for it. If this member does not start again, remove it from the cluster and let it join with"
                + " an empty directory");
    }

    private IOException stopNow(StorageException reason) {
        checkpoints.close();
        stop.accept(reason);
        return new IOException(reason.getMessage(), reason);
    }

    @Override
    public long copiedBytes() {
        return copiedBytes;
    }

    @Override
    public void close() {
        if (stage != null) {
            working.deleteStage(stage);
        }
        hold.close();
    }
}
