package dev.coracle.internal.state.checkpoint;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.Checksums;
import dev.coracle.internal.state.machine.SnapshotHeader;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The list of a checkpoint's files. In a snapshot, the list is a section after the header: a count, followed by the
 * name, size and CRC-32C of each file. The constructor ensures that no name points outside the checkpoint's directory,
 * and that no two names collide.
 */
final class CheckpointFileList {
    private static final String SECTION = "list of files";
    private static final int MAX_NAME_CHARS = 255;
    private static final int MIN_FILE_BYTES = Integer.BYTES + Long.BYTES + Integer.BYTES;

    /**
     * One file of a checkpoint.
     *
     * @param name the path relative to the checkpoint's directory, with {@code /} as the separator
     */
    record File(String name, long size, int checksum) {}

    private final List<File> files;
    private final SortedSet<String> directories = new TreeSet<>();
    private final long totalBytes;

    /**
     * Creates a validated list.
     *
     * @throws MalformedException if a name or size is not allowed
     */
    CheckpointFileList(List<File> files) throws MalformedException {
        this.files = List.copyOf(files);
        Set<String> names = new HashSet<>();
        long total = 0;
        for (File file : files) {
            String name = file.name();
            requireName(name);
            require(names.add(name), name, "must be listed only once");
            require(file.size() >= 0 && total + file.size() >= 0, name, "cannot have " + file.size() + " bytes");
            total += file.size();
            for (int end = name.indexOf('/'); end > 0; end = name.indexOf('/', end + 1)) {
                directories.add(name.substring(0, end));
            }
        }
        for (String directory : directories) {
            require(!names.contains(directory), directory, "must not be both a file and a directory");
        }
        totalBytes = total;
    }

    /**
     * Checks that a name is a relative path of printable ASCII characters. Other characters may not be valid in every
     * member's file system or locale.
     */
    private static void requireName(String name) throws MalformedException {
        require(name.length() <= MAX_NAME_CHARS, name, "must have at most " + MAX_NAME_CHARS + " characters");
        require(
                name.chars().allMatch(c -> c >= ' ' && c <= '~' && c != '\\' && c != ':'),
                name,
                "must be printable ASCII without \\ and :");
        for (String part : name.split("/", -1)) {
            require(
                    !part.isEmpty() && !part.equals(".") && !part.equals(".."),
                    name,
                    "must be a relative path without . and ..");
        }
    }

    private static void require(boolean condition, String name, String rule) throws MalformedException {
        if (!condition) {
            String shown = name.substring(0, Math.min(name.length(), MAX_NAME_CHARS));
            throw new MalformedException("file", "\"" + shown.replaceAll("[^ -~]", "?") + "\" " + rule);
        }
    }

    /** Reads the list from a snapshot stream whose header has already been read. */
    static CheckpointFileList read(InputStream snapshot) throws IOException {
        ByteReader in = new ByteReader(SnapshotHeader.readSection(SECTION, snapshot));
        try {
            List<File> files = new ArrayList<>();
            for (int left = in.count("files", MIN_FILE_BYTES); left > 0; left--) {
                files.add(new File(in.text("name"), in.int64("size"), in.int32("checksum")));
            }
            in.end("files");
            return new CheckpointFileList(files);
        } catch (MalformedException e) {
            throw new IOException("the snapshot's " + SECTION + " is refused: " + e.getMessage(), e);
        }
    }

    void write(OutputStream snapshot) throws IOException {
        byte[] bytes = encode();
        SnapshotHeader.requireSectionSize(SECTION, bytes.length);
        new DataOutputStream(snapshot).writeInt(bytes.length);
        snapshot.write(bytes);
    }

    private byte[] encode() {
        ByteWriter out = new ByteWriter().int32(files.size());
        files.forEach(file -> out.text(file.name()).int64(file.size()).int32(file.checksum()));
        return out.toByteArray();
    }

    List<File> files() {
        return files;
    }

    /** Returns the subdirectories, with each parent before its children. */
    SortedSet<String> directories() {
        return directories;
    }

    long totalBytes() {
        return totalBytes;
    }

    /** Returns the checksum of the list, which distinguishes different checkpoints at the same index. */
    int checksum() {
        return Checksums.of(encode());
    }
}
