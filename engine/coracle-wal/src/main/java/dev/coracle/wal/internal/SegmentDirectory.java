package dev.coracle.wal.internal;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Lists, opens and cleans up the files in a log's directory. */
public final class SegmentDirectory {
    /** The suffix of temporary files, which are not needed after a crash. etcd ignores them too. */
    public static final String TEMPORARY_SUFFIX = ".tmp";

    /**
     * The temporary name of a segment that is created on demand. Preallocated segments have numeric temporary names.
     */
    public static final String UNPREPARED = "new" + TEMPORARY_SUFFIX;

    private static final byte[] ZEROS = new byte[64 << 10];

    private SegmentDirectory() {}

    /** Returns the names of the segments, sorted by sequence number. Other files are ignored. */
    public static List<SegmentName> names(Disk disk, Path directory) throws IOException {
        List<SegmentName> names = new ArrayList<>();
        for (String file : disk.list(directory)) {
            SegmentName name = SegmentName.parse(file);
            if (name != null) {
                names.add(name);
            }
        }
        names.sort(Comparator.comparing(SegmentName::sequence, Long::compareUnsigned));
        return names;
    }

    /** Opens the given segments for reading. */
    public static List<WalSegment> open(Disk disk, Path directory, List<SegmentName> names) throws StorageException {
        return open(disk, directory, names, Disk.Mode.READ);
    }

    /** Opens and locks the given segments for writing. */
    public static List<WalSegment> lock(Disk disk, Path directory, List<SegmentName> names) throws StorageException {
        return open(disk, directory, names, Disk.Mode.WRITE);
    }

    private static List<WalSegment> open(Disk disk, Path directory, List<SegmentName> names, Disk.Mode mode)
            throws StorageException {
        List<WalSegment> segments = new ArrayList<>();
        boolean done = false;
        try {
            for (SegmentName name : names) {
                Path path = directory.resolve(name.fileName());
                try {
                    DiskFile file = disk.open(path, mode);
                    segments.add(new WalSegment(name, path, file));
                    if (mode == Disk.Mode.WRITE && !file.tryLock()) {
                        throw StorageExceptionFactory.inUse(directory);
                    }
                } catch (IOException e) {
                    throw StorageExceptionFactory.failed("open", path, e);
                }
            }
            done = true;
            return segments;
        } finally {
            if (!done) {
                closeAll(segments);
            }
        }
    }

    /** Closes the given segments, ignoring errors. */
    public static void closeAll(Iterable<WalSegment> segments) {
        for (WalSegment segment : segments) {
            close(segment.file());
        }
    }

    /** Closes a file that is no longer needed, ignoring errors. */
    public static void close(DiskFile file) {
        try {
            file.close();
        } catch (IOException e) {
            // Ignore the error. Closing only frees resources, and all data that must be durable was synced earlier.
        }
    }

    /** Deletes the temporary files that a crash left behind. The caller must hold the log's lock. */
    public static void deleteTemporaries(Disk disk, Path directory) throws IOException {
        for (String name : disk.list(directory)) {
            if (name.endsWith(TEMPORARY_SUFFIX)) {
                disk.delete(directory.resolve(name));
            }
        }
    }

    /** Returns a path's parent directory, or the path itself if it is a root. */
    public static Path parentOf(Path path) {
        Path parent = path.toAbsolutePath().getParent();
        return parent == null ? path.toAbsolutePath() : parent;
    }

    public static void requireSpace(Disk disk, Path directory, long bytes, String what)
            throws IOException, StorageException {
        long usable = disk.usableSpace(directory);
        if (usable < bytes) {
            throw new StorageException("the disk of " + directory + " has no space for " + what + ": " + usable
                    + " bytes are left. Free at least " + (bytes - usable) + " more, then restart the member");
        }
    }

    public static void fillWithZeros(DiskFile file, long from, long to) throws IOException {
        ByteBuffer zeros = ByteBuffer.wrap(ZEROS);
        for (long position = from; position < to; position += zeros.limit()) {
            file.write(zeros.clear().limit((int) Math.min(zeros.capacity(), to - position)), position);
        }
    }
}
