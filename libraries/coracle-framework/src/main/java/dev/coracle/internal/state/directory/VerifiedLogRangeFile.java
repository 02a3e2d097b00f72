package dev.coracle.internal.state.directory;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.state.effects.ChecksumVerificationProgressFile;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code effects-agreed}. It stores the range of log indexes for which this member's effects matched the
 * checksums that the leader wrote to the log. The range is followed by 12 bytes that only level 8 uses, and by a
 * CRC-32C. The CRC also covers {@code owner}, so a file that an earlier member left in the directory is treated as
 * empty.
 *
 * <p>A running member syncs the file only when creating it, so a power failure can shorten the stored range. A mismatch
 * in the lost part of the range then no longer prevents startup. Instead, the member runs but carries out no effects.
 *
 * <p>An operator's files {@code accept-outcomes.INDEX} are in the same directory.
 *
 * @param owner a number that differs between any two members that use the same directory. It does not change when a
 *     cluster is recovered, because the member keeps its log
 */
public record VerifiedLogRangeFile(Disk disk, Path directory, long owner) implements ChecksumVerificationProgressFile {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);
    private static final String NAME = "effects-agreed";
    private static final String ACCEPTANCE = "accept-outcomes.";
    private static final Pattern ACCEPTANCE_NAME = Pattern.compile(Pattern.quote(ACCEPTANCE) + "\\d{1,18}");
    private static final int BYTES = 32;
    private static final int CHECKSUM_OFFSET = BYTES - Integer.BYTES;

    /**
     * Returns the {@code effects-agreed} file of a replica on a host. The {@code owner} is always 0, because no other
     * member ever uses a replica's directory.
     */
    public static VerifiedLogRangeFile ofReplica(Disk disk, Path directory) {
        return new VerifiedLogRangeFile(disk, directory, 0);
    }

    @Override
    public String location() {
        return directory.resolve(NAME).toString();
    }

    @Override
    public long acceptedIndex() {
        try {
            return disk.list(directory).stream()
                    .filter(ACCEPTANCE_NAME.asMatchPredicate())
                    .mapToLong(name -> Long.parseLong(name.substring(ACCEPTANCE.length())))
                    .max()
                    .orElse(0);
        } catch (IOException missing) {
            return 0;
        }
    }

    @Override
    public String adviceToAccept(long index) {
        return "create the empty file " + directory.resolve(ACCEPTANCE + index) + " and start again";
    }

    @Override
    public Range read() {
        try (DiskFile file = disk.open(directory.resolve(NAME), Disk.Mode.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate(BYTES);
            file.read(bytes, 0);
            boolean isValid = bytes.flip().remaining() == BYTES && bytes.getInt(CHECKSUM_OFFSET) == checksum(bytes);
            return isValid ? new Range(bytes.getLong(), bytes.getLong()) : Range.EMPTY;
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

    /** Durably replaces the stored range of log indexes. Must be called only while the member is not running. */
    public void replace(Range agreed) throws StorageException {
        if (read().equals(Range.EMPTY) && agreed.equals(Range.EMPTY)) {
            return;
        }
        try {
            overwrite(agreed, true);
        } catch (IOException e) {
            throw ClusterIdentityFile.ioFailure("write", directory.resolve(NAME), e);
        }
    }

    /**
     * Prepares this file for a cluster recovery. Clears the stored range if it extends beyond {@code lastIndex},
     * because the recovered cluster will write different entries after that index.
     */
    public void beforeRecovery(long lastIndex) throws StorageException {
        if (read().last() > lastIndex) {
            replace(Range.EMPTY);
        }
    }

    private void overwrite(Range agreed, boolean syncs) throws IOException {
        try {
            writeFile(Disk.Mode.WRITE, agreed, syncs);
        } catch (NoSuchFileException first) {
            // Create the directory durably, because other code assumes that an existing directory is durable.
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
        ByteBuffer bytes = ByteBuffer.allocate(BYTES).putLong(range.after()).putLong(range.last());
        return bytes.putInt(CHECKSUM_OFFSET, checksum(bytes)).clear();
    }

    private int checksum(ByteBuffer bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes.slice(0, CHECKSUM_OFFSET));
        checksum.update(ByteWriter.bytesOf(owner));
        return (int) checksum.getValue();
    }
}
