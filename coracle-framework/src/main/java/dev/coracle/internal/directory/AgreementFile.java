package dev.coracle.internal.directory;

import dev.coracle.internal.base.Logging;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.effects.state.AgreementStore;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code effects-agreed} of a member or a replica: the range, and a CRC-32C of it and of its owner. It is never synced, since
 * a member without it still warns. That of an earlier owner of the directory fails the checksum.
 *
 * @param owner differs between any two members and clusters that use one directory
 */
public record AgreementFile(Disk disk, Path directory, long owner) implements AgreementStore {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);
    private static final String NAME = "effects-agreed";
    private static final int BYTES = 3 * Long.BYTES + 2 * Integer.BYTES;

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
