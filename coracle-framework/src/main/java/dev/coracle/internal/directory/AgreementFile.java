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
 * The file {@code effects-agreed} of a member or a replica: the range, and a CRC-32C of it and of its owner. A running member never syncs it, since
 * a member without it still warns. That of an earlier owner of the directory fails the checksum.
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
        try (DiskFile file = openForWriting()) {
            file.write(encode(agreed), 0);
        } catch (IOException e) {
            LOG.debug("{} cannot be written: {}", directory.resolve(NAME), e.toString());
        }
    }

    /** Sets the range durably, while the member does not run. */
    public void replace(Range agreed) throws StorageException {
        if (read().equals(Range.EMPTY) && agreed.equals(Range.EMPTY)) {
            return;
        }
        try (DiskFile file = openForWriting()) {
            file.write(encode(agreed), 0);
            file.sync();
            disk.syncDirectory(directory);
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

    private DiskFile openForWriting() throws IOException {
        try {
            return disk.open(directory.resolve(NAME), Disk.Mode.WRITE);
        } catch (NoSuchFileException first) {
            // Others rely on a directory being durable if it exists.
            disk.createDurably(directory);
            return disk.open(directory.resolve(NAME), Disk.Mode.CREATE_NEW);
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
