package dev.coracle.internal.management.backup;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.state.machine.SkippedEntryFlag;
import dev.coracle.node.StorageException;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.SnapshotMetadata;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/**
 * Reads and writes the backup format of a single group. A backup consists of a magic number, a version, a
 * length-prefixed {@link BackupHeader}, the snapshot data, the length-prefixed entries that follow the snapshot, and a
 * CRC-32C of all of that. The length-prefixed cluster kind and a second CRC-32C may follow. Older versions do not read
 * that far. The last entry may be a {@link BackupSchemaEntry}.
 */
public final class GroupBackupFormat {
    /** The magic number that starts a backup, which is "CoraBack" in ASCII. */
    public static final long MAGIC = 0x43_6f_72_61_42_61_63_6bL;

    /** The magic number that starts a backup of several groups, which is "CoraHost" in ASCII. */
    public static final long HOST_MAGIC = 0x43_6f_72_61_48_6f_73_74L;

    private static final int VERSION = 1;

    /**
     * The flag in the header's first byte that announces a trailer with the cluster kind (the kind of application). The
     * flag keeps the reader from reading past the end of an older backup, which has no trailer. In older backups this
     * byte is the high byte of a timestamp, and therefore 0.
     */
    private static final byte KIND_FOLLOWS = 0x40;

    private GroupBackupFormat() {}

    /** Receives entries in log order. */
    public interface EntrySink {
        void accept(Entry entry) throws IOException, StorageException;

        /**
         * Returns a sink that adds the {@link SkippedEntryFlag} to the entries at the given indexes, and passes all entries to
         * this sink.
         */
        default EntrySink skipping(List<Long> indexes) {
            return entry -> accept(indexes.contains(entry.index()) ? SkippedEntryFlag.addTo(entry) : entry);
        }
    }

    /** Supplies all entries that follow the snapshot. */
    public interface EntrySource {
        void forEach(EntrySink sink) throws IOException, StorageException;
    }

    /** Writes a backup to {@code target}, and leaves that stream open. */
    public static void write(BackupHeader head, InputStream data, EntrySource entries, OutputStream target)
            throws IOException, StorageException {
        CheckedOutputStream checked = new CheckedOutputStream(target, new CRC32C());
        DataOutputStream out = new DataOutputStream(checked);
        out.writeLong(MAGIC);
        out.writeInt(VERSION);
        boolean hasSchema = head.schema().hasCodecs();
        byte[] header = head.endingAt(head.lastIndex() + (hasSchema ? 1 : 0)).encode();
        header[0] = head.kind().isEmpty() ? 0 : KIND_FOLLOWS;
        writePiece(header, out);
        long copied = data.transferTo(out);
        if (copied != head.dataBytes()) {
            throw new IOException("the snapshot has " + copied + " bytes instead of " + head.dataBytes());
        }
        long[] term = {head.snapshot().term()};
        EntrySink sink = entry -> {
            term[0] = entry.term();
            writePiece(EtcdCodec.INSTANCE.entries().encode(entry), out);
        };
        entries.forEach(sink);
        if (hasSchema) {
            sink.accept(BackupSchemaEntry.of(term[0], head.lastIndex() + 1, head.schema()));
        }
        out.writeInt((int) checked.getChecksum().getValue());
        if (!head.kind().isEmpty()) {
            writePiece(head.kind().getBytes(StandardCharsets.UTF_8), out);
            out.writeInt((int) checked.getChecksum().getValue());
        }
        out.flush();
    }

    /** Returns the backup of an empty group, which has no snapshot and no entries. */
    public static InputStream ofNothing() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try {
            write(
                    new BackupHeader(
                            0,
                            "",
                            0,
                            0,
                            "",
                            new SnapshotMetadata(0, 0, ConfState.EMPTY),
                            0,
                            0,
                            ApplicationKindCompatibility.NONE,
                            WriterSchema.UNKNOWN),
                    InputStream.nullInputStream(),
                    sink -> {},
                    out);
        } catch (StorageException e) {
            throw new IOException(e);
        }
        return new ByteArrayInputStream(out.toByteArray());
    }

    public static void writePiece(byte[] bytes, DataOutputStream out) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    public static byte[] readPiece(DataInputStream in) throws IOException {
        int length = in.readInt();
        // readNBytes allocates as it reads, so a corrupt length cannot cause a huge allocation.
        byte[] bytes = length < 0 ? new byte[0] : in.readNBytes(length);
        if (bytes.length != length) {
            throw new EOFException("the backup is damaged: a chunk of " + Integer.toUnsignedString(length)
                    + " bytes ends after " + bytes.length);
        }
        return bytes;
    }

    public static void requireVersion(int found, int known) throws IOException {
        if (found != known) {
            throw new IOException("the backup's version " + found + " is not supported: use a newer Coracle");
        }
    }

    /** Reads a backup sequentially: header, snapshot data, entries. */
    public static final class Reader {
        private final CheckedInputStream checked;
        private final DataInputStream in;
        private final boolean kindFollows;
        private BackupHeader head;

        /** Creates a reader, and reads the backup's header. */
        public Reader(InputStream source) throws IOException {
            checked = new CheckedInputStream(source, new CRC32C());
            in = new DataInputStream(checked);
            long magic = in.readLong();
            if (magic != MAGIC) {
                throw new IOException(
                        magic == HOST_MAGIC
                                ? "this is a backup of a host with its groups: restore it with StoppedHost.Source.host"
                                : "this is not a cluster backup; if it is compressed or encrypted, undo that first");
            }
            requireVersion(in.readInt(), VERSION);
            byte[] header = readPiece(in);
            kindFollows = header.length > 0 && header[0] == KIND_FOLLOWS;
            if (kindFollows) {
                header[0] = 0;
            }
            try {
                head = BackupHeader.decode(header);
            } catch (MalformedException e) {
                throw new IOException("the backup is damaged: " + e.getMessage(), e);
            }
        }

        /**
         * Returns the backup's header. Its kind and schema are stored at the end of the backup, so they and the last index are final only after {@link #readEntries}.
         */
        public BackupHeader head() {
            return head;
        }

        /** Returns the snapshot data, which must be read to the end before {@link #readEntries} is called. */
        public InputStream data() {
            return new InputStream() {
                private long remaining = head.dataBytes();

                @Override
                public int read() throws IOException {
                    byte[] one = new byte[1];
                    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
                }

                @Override
                public int read(byte[] target, int offset, int length) throws IOException {
                    if (remaining == 0 && length > 0) {
                        return -1;
                    }
                    int count = in.read(target, offset, (int) Math.min(length, remaining));
                    if (count < 0) {
                        throw new EOFException("the backup is damaged: its data end " + remaining + " bytes too early");
                    }
                    remaining -= count;
                    return count;
                }
            };
        }

        /**
         * Reads the entries and verifies the checksum. No data from the backup may be trusted until this method returns
         * normally.
         */
        public void readEntries(EntrySink sink) throws IOException, StorageException {
            long term = head.snapshot().term();
            for (long index = head.snapshot().index() + 1; index <= head.lastIndex(); index++) {
                Entry entry;
                try {
                    entry = EtcdCodec.INSTANCE.entries().decode(readPiece(in));
                } catch (CodecException e) {
                    throw new IOException("the backup is damaged at entry " + index + ": " + e.getMessage(), e);
                }
                if (entry.index() != index || Long.compareUnsigned(entry.term(), term) < 0) {
                    throw new IOException("the backup is damaged: entry " + entry.index() + " of term "
                            + Long.toUnsignedString(entry.term()) + " was found instead of entry " + index);
                }
                term = entry.term();
                WriterSchema schema = index == head.lastIndex() ? BackupSchemaEntry.schemaIn(entry) : null;
                if (schema == null) {
                    sink.accept(entry);
                } else {
                    head = head.endingAt(index - 1).withSchema(schema);
                }
            }
            verifyChecksum();
            if (kindFollows) {
                head = head.withKind(new String(readPiece(in), StandardCharsets.UTF_8));
                verifyChecksum();
            }
        }

        private void verifyChecksum() throws IOException {
            int expected = (int) checked.getChecksum().getValue();
            if (in.readInt() != expected) {
                throw new IOException("the backup is damaged: its checksum does not match its content");
            }
        }
    }
}
