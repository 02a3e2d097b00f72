package dev.coracle.wal.dump;

import dev.coracle.node.Disk;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.HardState;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Implements {@link dev.coracle.wal.internal.tools.WalDump}, which prints a log as etcd's reader returns it. */
public final class EtcdWalPrinter {
    /** The result of reading a log as etcd would. */
    public enum Outcome {
        /** etcd would read the log without an error. */
        SOUND,
        /** etcd would fail with an error while reading the log. */
        DAMAGED,
        /** etcd would find no log. */
        NO_LOG
    }

    private static final byte[] HEX = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);
    private static final int CHUNK_BYTES = 8 << 10;

    private final OutputStream out;
    private final byte[] hex = new byte[2 * CHUNK_BYTES];
    private final Consumer<String> notes;

    private EtcdWalPrinter(OutputStream out, Consumer<String> notes) {
        this.out = out;
        this.notes = notes;
    }

    /**
     * Prints the contents of a log as etcd would read them.
     *
     * @param disk the file system
     * @param log the directory of the log's segments
     * @param snapshots the directory of the log's snapshots, or null to read from index 0
     * @param out receives the output in UTF-8, and is not closed
     * @param notes receives the messages that etcd would write to its own log or to standard error
     * @throws IOException if the output cannot be written, or the log changed while it was being read
     */
    public static Outcome print(Disk disk, Path log, @Nullable Path snapshots, OutputStream out, Consumer<String> notes)
            throws IOException {
        BufferedOutputStream buffered = new BufferedOutputStream(out);
        try {
            return new EtcdWalPrinter(buffered, notes).print(disk, log, snapshots);
        } finally {
            buffered.flush();
        }
    }

    /** Checks whether etcd would treat a file with this name as a log segment. */
    public static boolean isSegment(String fileName) {
        return EtcdWalReader.isSegment(fileName);
    }

    private Outcome print(Disk disk, Path log, @Nullable Path snapshots) throws IOException {
        EntryId start = new EntryId(0, 0);
        try {
            if (snapshots != null) {
                start = printSnapshot(disk, snapshots);
            }
        } catch (EtcdReaderException e) {
            return onPanic(e);
        }
        try (EtcdWalReader reader = EtcdWalReader.open(disk, log, start)) {
            return printLog(reader);
        } catch (EtcdReaderException e) {
            if (e.kind() == EtcdReaderException.Kind.PANIC) {
                return onPanic(e);
            }
            write("open error: " + e.text() + "\n");
            return holdsSegments(disk, log) ? Outcome.DAMAGED : Outcome.NO_LOG;
        }
    }

    private EntryId printSnapshot(Disk disk, Path snapshots) throws IOException, EtcdReaderException {
        try {
            EtcdSnapshotFile snapshot = EtcdSnapshotFile.newest(disk, snapshots, notes);
            write("snapshot index=" + Long.toUnsignedString(snapshot.index()) + " term="
                    + Long.toUnsignedString(snapshot.term()) + " voters=" + list(snapshot.voters()) + " learners="
                    + list(snapshot.learners()) + " data=" + snapshot.dataBytes() + " bytes\n");
            return snapshot.id();
        } catch (EtcdReaderException e) {
            if (e.kind() == EtcdReaderException.Kind.PANIC) {
                throw e;
            }
            write("snapshot none: " + e.text() + "\n");
            return new EntryId(0, 0);
        }
    }

    private Outcome printLog(EtcdWalReader reader) throws IOException, EtcdReaderException {
        EtcdWalReader.Result result = reader.readAll();
        HardState state = result.state();
        String error = result.error();
        write("metadata " + GoStyleStringQuoter.of(result.metadata()) + "\n");
        write("hardstate term=" + Long.toUnsignedString(state.term()) + " vote=" + Long.toUnsignedString(state.vote())
                + " commit=" + Long.toUnsignedString(state.commit()) + "\n");
        write("error " + (error == null ? "<nil>" : error) + "\n");
        write("entries " + result.entries() + "\n");
        reader.entries(this::printEntry);
        return error == null ? Outcome.SOUND : Outcome.DAMAGED;
    }

    private void printEntry(EtcdWalReader.Found entry) throws IOException {
        write(Long.toUnsignedString(entry.index()) + "\t" + Long.toUnsignedString(entry.term()) + "\t"
                + typeName(entry.type()) + "\t");
        for (long position = entry.from(); position < entry.to(); position += CHUNK_BYTES) {
            int length = 0;
            for (byte value : entry.bytes().copy(position, Math.min(position + CHUNK_BYTES, entry.to()))) {
                hex[length++] = HEX[(value >> 4) & 0xf];
                hex[length++] = HEX[value & 0xf];
            }
            out.write(hex, 0, length);
        }
        write("\n");
    }

    private void write(String text) throws IOException {
        out.write(text.getBytes(StandardCharsets.UTF_8));
    }

    private static String typeName(int type) {
        EntryType[] known = EntryType.values();
        return type >= 0 && type < known.length ? known[type].etcdName() : Integer.toString(type);
    }

    private Outcome onPanic(EtcdReaderException panic) {
        notes.accept("etcd's reader ends here in a panic, and prints no more: " + panic.text());
        return Outcome.DAMAGED;
    }

    private static boolean holdsSegments(Disk disk, Path log) {
        try {
            return disk.list(log).stream().anyMatch(EtcdWalReader::isSegment);
        } catch (IOException e) {
            return false;
        }
    }

    private static String list(List<Long> ids) {
        StringJoiner joined = new StringJoiner(" ", "[", "]");
        ids.forEach(id -> joined.add(Long.toUnsignedString(id)));
        return joined.toString();
    }
}
