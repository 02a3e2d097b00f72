package dev.coracle.internal.state.checkpoint;

import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A checkpoint of a disk-based state machine: a directory, and the list of the files that it must contain. */
record Checkpoint(DirectoryTree tree, CheckpointFileList list) {
    static final String WRONG_CHECKSUM = "does not match its checksum";
    static final String BROKEN_SUFFIX = ".broken";

    /** Signals that a checkpoint's file is missing, or differs from its listed size or checksum. */
    static final class DamagedException extends StorageException {
        private static final long serialVersionUID = 1L;

        private DamagedException(String message) {
            super(message);
        }
    }

    /** Reads all files, and checks their sizes and checksums. */
    void verify() throws IOException, DamagedException {
        for (CheckpointFileList.File file : list.files()) {
            check(file, true);
        }
    }

    void check(CheckpointFileList.File file, boolean read) throws IOException, DamagedException {
        String fault = faultOf(file, read);
        if (fault != null) {
            throw damaged(file, fault);
        }
    }

    /** Reads a file into {@code sink}, and throws afterwards if the file is corrupt. */
    void read(CheckpointFileList.File file, DirectoryTree.PieceSink sink) throws IOException, DamagedException {
        if (!file.equals(tree.read(file.name(), sink))) {
            throw damaged(file, WRONG_CHECKSUM);
        }
    }

    /**
     * Returns a description of what is wrong with a file, or null if the file is intact. The file's checksum is
     * verified if {@code read} is true, or if the file may have been modified since the checkpoint's directory was
     * written. Otherwise only its existence and size are checked.
     */
    @Nullable
    String faultOf(CheckpointFileList.File file, boolean read) throws IOException {
        Disk.Attributes found = tree.find(file.name());
        if (found == null || found.kind() != Disk.Attributes.Kind.FILE) {
            return tree.find(file.name() + BROKEN_SUFFIX) == null
                    ? "is missing"
                    : "was found damaged, and was renamed with the suffix " + BROKEN_SUFFIX
                            + " (without the suffix, the member starts with the damage)";
        }
        if (found.size() != file.size()) {
            return "has " + found.size() + " bytes instead of " + file.size();
        }
        boolean suspect =
                read || found.modified() >= tree.disk().attributes(tree.root()).modified();
        try {
            return suspect && !file.equals(tree.read(file.name(), (piece, position) -> {})) ? WRONG_CHECKSUM : null;
        } catch (IOException e) {
            throw unreadable(file, e);
        }
    }

    IOException unreadable(CheckpointFileList.File file, IOException cause) {
        return new IOException("reading " + tree.path(file.name()) + " failed: " + cause, cause);
    }

    /**
     * Replaces corrupt or unreadable files with their copies from an identical checkpoint. Each replacement is atomic
     * with respect to crashes.
     */
    void mendFrom(Checkpoint equal) throws IOException, DamagedException {
        tree.createDirectories(list);
        for (CheckpointFileList.File file : list.files()) {
            try {
                check(file, true);
            } catch (IOException | DamagedException unsound) {
                equal.check(file, true);
                tree.replace(file.name(), equal.tree, true);
                tree.touch();
            }
        }
        tree.syncDirectories(list);
    }

    DamagedException damaged(CheckpointFileList.File file, String fault) {
        return new DamagedException("the checkpoint's file " + tree.path(file.name()) + " " + fault
                + ". Restore the file, or remove this member from the cluster and let it join again with an"
                + " empty directory; without other members, restore a backup. If the state machine wrote to"
                + " the file, fix its checkpoint or neverChanges first");
    }
}
