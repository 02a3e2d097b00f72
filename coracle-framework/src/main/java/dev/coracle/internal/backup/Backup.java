package dev.coracle.internal.backup;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.EtcdCodec;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/**
 * What one member has, in one stream: magic, version, a {@link BackupHead} with its length, a snapshot's data, the entries
 * behind it, each with its length, and a CRC-32C of all that.
 */
public final class Backup {
    /** "CoraBack" */
    private static final long MAGIC = 0x43_6f_72_61_42_61_63_6bL;

    private static final int VERSION = 1;

    private Backup() {}

    /** Takes entries, one after the other. */
    public interface EntrySink {
        void accept(Entry entry) throws IOException, StorageException;
    }

    /** Hands out all entries that follow the snapshot. */
    public interface EntrySource {
        void forEach(EntrySink sink) throws IOException, StorageException;
    }

    /** Writes a backup. The stream stays open. */
    public static void write(BackupHead head, InputStream data, EntrySource entries, OutputStream target)
            throws IOException, StorageException {
        CheckedOutputStream checked = new CheckedOutputStream(target, new CRC32C());
        DataOutputStream out = new DataOutputStream(checked);
        out.writeLong(MAGIC);
        out.writeInt(VERSION);
        writePiece(head.encode(), out);
        long copied = data.transferTo(out);
        if (copied != head.dataBytes()) {
            throw new IOException("the snapshot has " + copied + " bytes instead of " + head.dataBytes());
        }
        entries.forEach(entry -> writePiece(EtcdCodec.INSTANCE.entries().encode(entry), out));
        out.writeInt((int) checked.getChecksum().getValue());
        out.flush();
    }

    private static void writePiece(byte[] bytes, DataOutputStream out) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    /** Reads a backup from its beginning to its end: the head, the data, and the entries. */
    public static final class Reader {
        private final CheckedInputStream checked;
        private final DataInputStream in;
        private final BackupHead head;

        /** Reads the head. */
        public Reader(InputStream source) throws IOException {
            checked = new CheckedInputStream(source, new CRC32C());
            in = new DataInputStream(checked);
            if (in.readLong() != MAGIC) {
                throw new IOException("this is no backup of a cluster");
            }
            int version = in.readInt();
            if (version != VERSION) {
                throw new IOException("the backup's version " + version + " is not known here: use a newer Coracle");
            }
            try {
                head = BackupHead.decode(readPiece());
            } catch (MalformedException e) {
                throw new IOException("the backup is damaged: " + e.getMessage(), e);
            }
        }

        public BackupHead head() {
            return head;
        }

        /** The data, which must be read to their end before the entries are. */
        public InputStream data() {
            return new InputStream() {
                private long left = head.dataBytes();

                @Override
                public int read() throws IOException {
                    byte[] one = new byte[1];
                    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
                }

                @Override
                public int read(byte[] target, int offset, int length) throws IOException {
                    if (left == 0 && length > 0) {
                        return -1;
                    }
                    int count = in.read(target, offset, (int) Math.min(length, left));
                    if (count < 0) {
                        throw new EOFException("the backup is damaged: its data end " + left + " bytes too early");
                    }
                    left -= count;
                    return count;
                }
            };
        }

        /** Reads the entries, and then the checksum: what came before counts only if this ends well. */
        public void readEntries(EntrySink sink) throws IOException, StorageException {
            long term = head.snapshot().term();
            for (long index = head.snapshot().index() + 1; index <= head.lastIndex(); index++) {
                Entry entry;
                try {
                    entry = EtcdCodec.INSTANCE.entries().decode(readPiece());
                } catch (CodecException e) {
                    throw new IOException("the backup is damaged at entry " + index + ": " + e.getMessage(), e);
                }
                if (entry.index() != index || Long.compareUnsigned(entry.term(), term) < 0) {
                    throw new IOException("the backup is damaged: entry " + entry.index() + " of term "
                            + Long.toUnsignedString(entry.term()) + " stands in place of " + index);
                }
                term = entry.term();
                sink.accept(entry);
            }
            int expected = (int) checked.getChecksum().getValue();
            if (in.readInt() != expected) {
                throw new IOException("the backup is damaged: its checksum is not that of its content");
            }
        }

        private byte[] readPiece() throws IOException {
            int length = in.readInt();
            // Memory for what is there, whatever the length promises.
            byte[] bytes = length < 0 ? new byte[0] : in.readNBytes(length);
            if (bytes.length != length) {
                throw new EOFException("the backup is damaged: a piece of " + Integer.toUnsignedString(length)
                        + " bytes ends after " + bytes.length);
            }
            return bytes;
        }
    }
}
