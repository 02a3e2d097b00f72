package dev.coracle.internal.directory;

import dev.coracle.internal.base.Logging;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.effects.state.AgreementStore;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code effects-agreed} of a member or a replica: the range, and a CRC-32C of it and of its owner. A running member syncs it only when
 * it creates it: the voters know what a power failure takes from its end, and an only voter needs just to know that nobody has deleted it.
 * That of an earlier owner of the directory fails the checksum.
 *
 * @param owner differs between any two members that use one directory. A recovery keeps it, as it keeps the log
 */
public record AgreementFile(Disk disk, Path directory, long owner) implements AgreementStore {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);
    private static final String NAME = "effects-agreed";
    private static final int BYTES = 3 * Long.BYTES + 2 * Integer.BYTES;

    /** That of a hosted replica, whose directory no other log ever uses. */
    public static AgreementFile ofReplica(Disk disk, Path directory) {
        return new AgreementFile(disk, directory, 0);
    }

    @Override
    public String location() {
        return directory.resolve(NAME).toString();
    }

    @Override
    public Range read() {
        try (DiskFile file = disk.open(directory.resolve(NAME), Disk.Mode.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate(BYTES);
            file.read(bytes, 0);
            if (bytes.flip().remaining() < BYTES) {
                return Range.EMPTY;
            }
            Range range = new Range(bytes.getLong(), bytes.getLong(), bytes.getInt(), bytes.getLong());
            return bytes.rewind().equals(encode(range)) ? range : Range.EMPTY;
        } catch (IOException missing) {
            return Range.EMPTY;
        }
    }

    @Override
    public void write(Range agreed) {
        try {
            overwrite(agreed, false);
        } catch (IOException e) {
            LOG.debug("{} cannot be written: {}", directory.resolve(NAME), e.toString());
        }
    }

    /** Sets the range durably, while the member does not run. */
    public void replace(Range agreed) throws StorageException {
        if (read().equals(Range.EMPTY) && agreed.equals(Range.EMPTY)) {
            return;
        }
        try {
            overwrite(agreed, true);
        } catch (IOException e) {
            throw ClusterFile.ioFailure("write", directory.resolve(NAME), e);
        }
    }

    /** Forgets the range if the log has lost its end, since the recovered cluster will have other entries there. */
    public void beforeRecovery(long lastIndex) throws StorageException {
        if (read().last() > lastIndex) {
            replace(Range.EMPTY);
        }
    }

    private void overwrite(Range agreed, boolean syncs) throws IOException {
        try {
            writeFile(Disk.Mode.WRITE, agreed, syncs);
        } catch (NoSuchFileException first) {
            // Others rely on a directory being durable if it exists.
            disk.createDurably(directory);
            writeFile(Disk.Mode.CREATE_NEW, agreed, true);
        }
    }

    private void writeFile(Disk.Mode mode, Range agreed, boolean syncs) throws IOException {
        try (DiskFile file = disk.open(directory.resolve(NAME), mode)) {
            file.write(encode(agreed), 0);
            if (syncs) {
                file.sync();
                disk.syncDirectory(directory);
            }
        }
    }

    private ByteBuffer encode(Range range) {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES)
                .putLong(range.after())
                .putLong(range.last())
                .putInt(range.version())
                .putLong(range.spoiled());
        CRC32C checksum = new CRC32C();
        checksum.update(bytes.array(), 0, bytes.position());
        checksum.update(ByteWriter.bytesOf(owner));
        return bytes.putInt((int) checksum.getValue()).flip();
    }
}
