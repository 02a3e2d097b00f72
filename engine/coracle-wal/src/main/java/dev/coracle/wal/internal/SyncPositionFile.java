package dev.coracle.wal.internal;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code <log>.synced}, next to the log's directory, which stores the position up to which the log was last
 * synced (a {@link LastSyncedPosition}). Recovery uses it to distinguish unsynced data, which a crash may lose, from synced
 * data, which must be present.
 *
 * <p>A position is written only after the log has been synced up to it, so an outdated position is still correct.
 * Writes alternate between two disk sectors, so that a torn write leaves the previous position intact.
 */
public final class SyncPositionFile {
    private static final String SUFFIX = ".synced";
    private static final int SECTOR_BYTES = 512;
    private static final int SECTORS = 2;

    private final DiskFile file;
    private final ByteBuffer sector = ByteBuffer.allocateDirect(SECTOR_BYTES);
    private long generation;

    private SyncPositionFile(DiskFile file, long generation) {
        this.file = file;
        this.generation = generation;
    }

    public static Path pathOf(Path directory) {
        return directory.resolveSibling(directory.getFileName() + SUFFIX);
    }

    /** Returns the last recorded position up to which the log was synced, or null if no valid position is stored. */
    public static @Nullable LastSyncedPosition read(Disk disk, Path directory) throws IOException {
        Path path = pathOf(directory);
        if (!disk.exists(path)) {
            return null;
        }
        try (DiskFile file = disk.open(path, Disk.Mode.READ)) {
            LastSyncedPosition.Numbered newest = newest(file);
            return newest == null ? null : newest.mark();
        }
    }

    /**
     * Reads the log's last recorded sync position for a read-only tool, while another process may be writing. Call this
     * before listing the segments, so that the list includes the segment that contains the position.
     */
    public static @Nullable LastSyncedPosition peek(Disk disk, Path directory) throws StorageException {
        try {
            return read(disk, directory);
        } catch (IOException e) {
            throw StorageExceptionFactory.failed("read", pathOf(directory), e);
        }
    }

    /**
     * Durably deletes the file that records a log's last sync position. Call this before creating a new log in the same
     * directory.
     */
    public static void delete(Disk disk, Path directory) throws IOException {
        Path path = pathOf(directory);
        if (disk.exists(path)) {
            disk.delete(path);
            disk.syncDirectory(SegmentDirectory.parentOf(path));
        }
    }

    /** Opens or creates the file that records a log's last sync position, and writes the given position to it. */
    static SyncPositionFile begin(Disk disk, Path directory, LastSyncedPosition mark) throws IOException {
        Path path = pathOf(directory);
        DiskFile file = disk.open(path, disk.exists(path) ? Disk.Mode.WRITE : Disk.Mode.CREATE_NEW);
        boolean done = false;
        try {
            LastSyncedPosition.Numbered newest = newest(file);
            if (newest == null) {
                // Allocate both sectors now, so that later writes to this file succeed even if the disk is full.
                file.write(ByteBuffer.allocate(SECTORS * SECTOR_BYTES), 0);
            }
            SyncPositionFile synced = new SyncPositionFile(file, newest == null ? 0 : newest.generation());
            synced.write(mark);
            disk.syncDirectory(SegmentDirectory.parentOf(path));
            done = true;
            return synced;
        } finally {
            if (!done) {
                SegmentDirectory.close(file);
            }
        }
    }

    /** Durably records the position up to which the log has been synced. */
    void write(LastSyncedPosition mark) throws IOException {
        generation++;
        mark.encode(generation, sector.clear());
        while (sector.hasRemaining()) {
            sector.put((byte) 0);
        }
        file.write(sector.flip(), generation % SECTORS * SECTOR_BYTES);
        file.sync();
    }

    void close() {
        SegmentDirectory.close(file);
    }

    private static LastSyncedPosition.@Nullable Numbered newest(DiskFile file) throws IOException {
        LastSyncedPosition.Numbered newest = null;
        for (int i = 0; i < SECTORS; i++) {
            ByteBuffer bytes = ByteBuffer.allocate(LastSyncedPosition.BYTES);
            if (file.read(bytes, (long) i * SECTOR_BYTES) < LastSyncedPosition.BYTES) {
                continue;
            }
            LastSyncedPosition.Numbered found = LastSyncedPosition.decode(bytes.flip());
            if (found != null && (newest == null || found.generation() > newest.generation())) {
                newest = found;
            }
        }
        return newest;
    }
}
