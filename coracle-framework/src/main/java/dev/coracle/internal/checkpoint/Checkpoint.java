package dev.coracle.internal.checkpoint;

import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A checkpoint's directory, and the list to which its files must correspond. */
record Checkpoint(FileTree tree, FileList list) {
    static final String WRONG_CHECKSUM = "does not match its checksum";
    static final String BROKEN_SUFFIX = ".broken";

    /** A file is not as it is listed. */
    static final class DamagedException extends StorageException {
        private static final long serialVersionUID = 1L;

        private DamagedException(String message) {
            super(message);
        }
    }

    /** Reads all files, and checks their sizes and checksums. */
    void verify() throws IOException, DamagedException {
        for (FileList.File file : list.files()) {
            check(file, true);
        }
    }

    void check(FileList.File file, boolean read) throws IOException, DamagedException {
        String fault = faultOf(file, read);
        if (fault != null) {
            throw damaged(file, fault);
        }
    }

    /** Reads a file, and throws at its end if it is damaged. */
    void read(FileList.File file, FileTree.PieceSink sink) throws IOException, DamagedException {
        if (!file.equals(tree.read(file.name(), sink))) {
            throw damaged(file, WRONG_CHECKSUM);
        }
    }

    /** What is wrong with a file; null if nothing is. Unless asked to, reads only a file that is newer than the directory. */
    @Nullable
    String faultOf(FileList.File file, boolean read) throws IOException {
        Disk.Attributes found = tree.find(file.name());
        if (found == null || found.kind() != Disk.Attributes.Kind.FILE) {
            return tree.find(file.name() + BROKEN_SUFFIX) == null
                    ? "is missing"
                    : "was found damaged, and has the suffix " + BROKEN_SUFFIX
                            + " since (without the suffix, the member starts with the damage)";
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

    IOException unreadable(FileList.File file, IOException cause) {
        return new IOException("reading " + tree.path(file.name()) + " failed: " + cause, cause);
    }

    /** Replaces the files that are not sound by those of an equal checkpoint. A crash leaves each old or new. */
    void mendFrom(Checkpoint equal) throws IOException, DamagedException {
        tree.createDirectories(list);
        for (FileList.File file : list.files()) {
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

    DamagedException damaged(FileList.File file, String fault) {
        return new DamagedException("the checkpoint's file " + tree.path(file.name()) + " " + fault
                + ". Restore the file, or remove this member from the cluster and let it join again with an empty"
                + " directory; without other members, restore a backup. If the state machine wrote to the file, mend its"
                + " checkpoint or neverChanges first");
    }
}
