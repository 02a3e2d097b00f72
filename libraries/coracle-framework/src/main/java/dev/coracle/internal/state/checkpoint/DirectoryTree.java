package dev.coracle.internal.state.checkpoint;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** A directory and everything under it. Files are named by their relative path, with {@code /} as the separator. */
public record DirectoryTree(Disk disk, Path root) {
    private static final int BUFFER_BYTES = 256 << 10;

    /** Receives the chunks of a file in order. */
    interface PieceSink {
        void accept(ByteBuffer piece, long position) throws IOException;
    }

    Path path(String name) {
        return root.resolve(name);
    }

    DirectoryTree child(String name) {
        return new DirectoryTree(disk, path(name));
    }

    /** Returns a file's attributes, or null if the file does not exist. */
    Disk.@Nullable Attributes find(String name) throws IOException {
        try {
            return disk.attributes(path(name));
        } catch (NoSuchFileException e) {
            return null;
        }
    }

    /**
     * Returns whether {@code name} refers to the same physical file as {@code file}, for example through a hard link.
     */
    boolean has(String name, Disk.@Nullable Attributes file) throws IOException {
        Disk.Attributes found = find(name);
        return found != null && file != null && found.isSameFile(file);
    }

    /** Returns the attributes of all files in the tree, by relative path. */
    SortedMap<String, Disk.Attributes> files() throws IOException {
        SortedMap<String, Disk.Attributes> files = new TreeMap<>();
        for (String name : disk.list(root)) {
            Disk.Attributes found = disk.attributes(path(name));
            switch (found.kind()) {
                case FILE -> files.put(name, found);
                case DIRECTORY -> child(name).files().forEach((below, file) -> files.put(name + "/" + below, file));
                case OTHER -> throw new IOException(path(name) + " must be a regular file or a directory");
            }
        }
        return files;
    }

    /**
     * Adds the file-system identities (such as inodes) of all files in the tree to a set. Tolerates concurrent creation
     * and deletion of files.
     */
    void collectIdentities(Set<Object> identities) throws IOException {
        List<String> names;
        try {
            names = disk.list(root);
        } catch (NoSuchFileException deleted) {
            return;
        }
        for (String name : names) {
            Disk.Attributes found = find(name);
            if (found != null && found.kind() == Disk.Attributes.Kind.DIRECTORY) {
                child(name).collectIdentities(identities);
            } else if (found != null && found.identity() != null) {
                identities.add(found.identity());
            }
        }
    }

    void createDirectories(CheckpointFileList list) throws IOException {
        disk.createDirectories(root);
        for (String directory : list.directories()) {
            disk.createDirectories(path(directory));
        }
    }

    void syncDirectories(CheckpointFileList list) throws IOException {
        for (String directory : list.directories()) {
            disk.syncDirectory(path(directory));
        }
        disk.syncDirectory(root);
    }

    /** Sets the root directory's modification time to now. */
    void touch() throws IOException {
        int number = 0;
        while (find(number + ".tmp") != null) {
            number++;
        }
        disk.createDirectories(path(number + ".tmp"));
        disk.delete(path(number + ".tmp"));
    }

    void sync(String name) throws IOException {
        try (DiskFile file = disk.open(path(name), Disk.Mode.READ)) {
            file.sync();
        }
    }

    /** Makes all files and directories in the tree durable. */
    void syncAll() throws IOException {
        for (String name : disk.list(root)) {
            if (disk.attributes(path(name)).kind() == Disk.Attributes.Kind.DIRECTORY) {
                child(name).syncAll();
            } else {
                sync(name);
            }
        }
        disk.syncDirectory(root);
    }

    /** Reads a whole file into {@code sink}, and returns the file's size and checksum. */
    CheckpointFileList.File read(String name, PieceSink sink) throws IOException {
        try (DiskFile file = disk.open(path(name), Disk.Mode.READ)) {
            ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(BUFFER_BYTES, file.size() + 1));
            CRC32C checksum = new CRC32C();
            long position = 0;
            for (int count = file.read(buffer, 0); count > 0; count = file.read(buffer.clear(), position)) {
                checksum.update(buffer.array(), 0, count);
                sink.accept(buffer.flip(), position);
                position += count;
            }
            return new CheckpointFileList.File(name, position, (int) checksum.getValue());
        }
    }

    /**
     * Atomically replaces a file with a copy of the file that has the same name in {@code source}, which may be this
     * tree.
     */
    void replace(String name, DirectoryTree source, boolean sync) throws IOException {
        disk.rename(copyBeside(name, source, sync), path(name));
    }

    /**
     * Replaces a file with a copy of itself, so that it no longer shares its data with any hard link. The original is
     * deleted before the copy is renamed, because Windows cannot rename over a file that is open through any of its
     * links.
     */
    void separate(String name) throws IOException {
        Path copy = copyBeside(name, this, false);
        disk.delete(path(name));
        disk.rename(copy, path(name));
    }

    private Path copyBeside(String name, DirectoryTree source, boolean sync) throws IOException {
        Path temporary = path(name + ".coracle-copy");
        try (DiskFile copy = disk.open(temporary, Disk.Mode.CREATE_OR_TRUNCATE)) {
            source.read(name, copy::write);
            if (sync) {
                copy.sync();
            }
        }
        return temporary;
    }

    /**
     * Deletes everything under the root but keeps the root, which may be a symbolic link or a mount point. Other links
     * are not followed, and nothing is synced.
     */
    public void deleteContents() throws IOException {
        for (String name : disk.list(root)) {
            child(name).delete();
        }
    }

    public void delete() throws IOException {
        try {
            disk.delete(root);
        } catch (DirectoryNotEmptyException e) {
            deleteContents();
            disk.delete(root);
        }
    }
}
