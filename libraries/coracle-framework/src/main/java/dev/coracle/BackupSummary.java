package dev.coracle;

import dev.coracle.internal.hosts.backup.HostBackupHeader;
import dev.coracle.internal.management.backup.BackupHeader;
import dev.coracle.internal.management.backup.GroupBackupFormat;
import dev.coracle.node.StorageException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Objects;

/** Describes a backup that has passed {@link #check}. */
public final class BackupSummary {
    private final BackupHeader first;
    private final List<String> groups;

    private BackupSummary(BackupHeader first, List<String> groups) {
        this.first = first;
        this.groups = List.copyOf(groups);
    }

    /**
     * Reads a whole backup of a member or of hosts, and verifies its structure and checksums without restoring it. Only
     * a restore shows whether an application can read the state in the backup.
     *
     * @param backup the stream to read, which is not closed
     * @throws IOException if the stream is not a backup, or the backup is incomplete or damaged
     */
    public static BackupSummary check(InputStream backup) throws IOException {
        PushbackInputStream in = new PushbackInputStream(backup, Long.BYTES);
        byte[] magic = in.readNBytes(Long.BYTES);
        in.unread(magic);
        try {
            if (magic.length < Long.BYTES || ByteBuffer.wrap(magic).getLong() != GroupBackupFormat.HOST_MAGIC) {
                return new BackupSummary(checkGroup(in), List.of());
            }
            List<String> groups = HostBackupHeader.read(in).groups();
            if (groups.isEmpty()) {
                throw new IOException("the backup contains no group");
            }
            BackupHeader first = checkGroup(in);
            for (int i = 1; i < groups.size(); i++) {
                checkGroup(in);
            }
            return new BackupSummary(first, groups);
        } catch (EOFException | StorageException | IllegalArgumentException e) {
            throw new IOException(Objects.requireNonNullElse(e.getMessage(), "the backup is incomplete"), e);
        }
    }

    private static BackupHeader checkGroup(InputStream in) throws IOException, StorageException {
        GroupBackupFormat.Reader reader = new GroupBackupFormat.Reader(in);
        reader.data().transferTo(OutputStream.nullOutputStream());
        reader.readEntries(entry -> {});
        return reader.head();
    }

    /** Returns the name of the cluster that was backed up. */
    public String clusterName() {
        return first.clusterName();
    }

    /** Returns the time at which the backup was taken. */
    public Instant time() {
        return Instant.ofEpochMilli(first.timeMillis());
    }

    /** Returns the names of the groups in a backup of hosts, or an empty list for the backup of a single group. */
    public List<String> groups() {
        return groups;
    }
}
