package dev.coracle.internal.management.backup;

import dev.coracle.BackupTarget;
import dev.coracle.node.FileDisk;
import java.io.BufferedOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Stores backups as files. The directory is never created, because a missing one usually means that shared storage is
 * not mounted.
 *
 * @param logFreeBytes the free space on the volume of the member's log, or a negative number if it is unknown
 * @param reservedBytes the space that must remain free if the directory shares that volume
 */
public record DirectoryBackupTarget(Path directory, LongSupplier logFreeBytes, long reservedBytes)
        implements BackupTarget {
    /** The free space below which the status warns about a member's disk. */
    public static final long RESERVED_BYTES = 1L << 30;

    private static final int BUFFER_BYTES = 1 << 20;

    @Override
    public void store(String name, Content content) throws IOException {
        store(name, directory.resolve(name + ScheduledBackupName.TEMPORARY_SUFFIX), content);
    }

    /** Stores a backup by way of a temporary file on the same volume, which is deleted in any case. */
    public void store(String name, Path temporary, Content content) throws IOException {
        requireSpace(0);
        try {
            try (FileChannel file = create(temporary)) {
                OutputStream checked = new FilterOutputStream(Channels.newOutputStream(file)) {
                    @Override
                    public void write(byte[] bytes, int offset, int length) throws IOException {
                        requireSpace(length);
                        out.write(bytes, offset, length);
                    }
                };
                OutputStream buffered = new BufferedOutputStream(checked, BUFFER_BYTES);
                content.writeTo(buffered);
                buffered.flush();
                file.force(true);
            }
            Files.move(temporary, directory.resolve(name));
        } finally {
            Files.deleteIfExists(temporary);
        }
        try {
            new FileDisk().syncDirectory(directory);
        } catch (IOException e) {
            // The retry would otherwise count a file that may not be durable.
            delete(name);
            throw e;
        }
    }

    /** Avoids {@link FileDisk#open}, whose process-wide lock would let a hanging mount block the log. */
    private static FileChannel create(Path file) throws IOException {
        Set<StandardOpenOption> options = Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        return file.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? FileChannel.open(
                        file,
                        options,
                        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))
                : FileChannel.open(file, options);
    }

    /** Compares free space rather than volumes, because separate mounts can draw on the same space. */
    private void requireSpace(long bytes) throws IOException {
        long logBytes = logFreeBytes.getAsLong();
        if (logBytes >= 0
                && logBytes - bytes < reservedBytes
                && new FileDisk().usableSpace(directory) - bytes < reservedBytes) {
            throw new IOException("a backup in " + directory + " would leave less than " + (reservedBytes >> 20)
                    + " MiB for the log; free some space, or use another volume");
        }
    }

    @Override
    public List<String> list() throws IOException {
        if (!Files.isDirectory(directory)) {
            throw new IOException("the backup directory " + directory + " does not exist; create or mount it");
        }
        return new FileDisk().list(directory);
    }

    @Override
    public void delete(String name) throws IOException {
        Files.deleteIfExists(directory.resolve(name));
    }
}
