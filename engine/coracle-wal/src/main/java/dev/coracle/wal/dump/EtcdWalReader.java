package dev.coracle.wal.dump;

import dev.coracle.node.Disk;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.HardState;
import dev.coracle.wal.WalLogStore;
import dev.coracle.wal.internal.RecordType;
import dev.coracle.wal.record.OverwrittenEntryFilter;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads a log like etcd 3.4.23's {@code OpenForRead} and {@code ReadAll}, with the same results and errors. etcd
 * tolerates much that {@link WalLogStore#open} rejects, so this class only shows what etcd would see, and does not
 * validate the log.
 *
 * <p>The log is read twice so that it need not fit in memory: once to find the overwritten entries, and once to return
 * the rest.
 */
final class EtcdWalReader implements Closeable {
    /**
     * Matches the segment names that etcd accepts. etcd parses them with the Go format {@code %016x-%016x.wal}, which
     * also allows fewer digits, and extra characters at the end.
     */
    private static final Pattern NAME = Pattern.compile(
            "[\\h\\x0b\\f\\r\\x85]*(\\p{XDigit}{1,16})-[\\h\\x0b\\f\\r\\x85]*(\\p{XDigit}{1,16})\\.wal");

    private static final int HEX = 16;
    private static final String OUT_OF_RANGE = "wal: slice bounds out of range";

    /** A segment's file name, as parsed by etcd. */
    private record Name(String file, long sequence, long index) {}

    /**
     * The outcome of reading a log as etcd's {@code ReadAll} does. The entries themselves are not included.
     *
     * @param metadata the log's metadata, or an empty array if there is none
     * @param state the last hard state
     * @param error the error message, or null
     * @param entries the number of entries
     */
    record Result(
            byte[] metadata, HardState state, @Nullable String error, long entries) {}

    /**
     * A log entry that no later record overwrites. Its data is in {@code bytes}, from offset {@code from} (inclusive)
     * to {@code to} (exclusive).
     */
    record Found(long index, long term, int type, BufferedFileReader bytes, long from, long to) {}

    /** Receives the log's entries in order. */
    interface Sink {
        void accept(Found entry) throws IOException;
    }

    private final List<BufferedFileReader> segments;
    private final EntryId start;
    private final OverwrittenEntryFilter survivors = new OverwrittenEntryFilter();

    /** The number of records that {@link #readAll} has read. */
    private long records;

    /**
     * The running checksum at the end of {@link #readAll}. {@link #entries(Sink)} compares its own checksum with this
     * one, to detect that the log has changed.
     */
    private int checksum;

    private long entries;
    private byte @Nullable [] metadata;
    private HardState state = HardState.EMPTY;
    private boolean matched;

    private EtcdWalReader(List<BufferedFileReader> segments, EntryId start) {
        this.segments = segments;
        this.start = start;
    }

    /**
     * Opens a log for reading from the snapshot position {@code start}. This opens the segment that contains that
     * position, and all later segments.
     *
     * @throws EtcdReaderException if etcd would refuse to open the log
     */
    static EtcdWalReader open(Disk disk, Path directory, EntryId start) throws EtcdReaderException {
        List<BufferedFileReader> segments = new ArrayList<>();
        boolean done = false;
        try {
            for (Name name : select(names(disk, directory), start.index())) {
                Path path = directory.resolve(name.file);
                try {
                    segments.add(new BufferedFileReader(path, disk.open(path, Disk.Mode.READ)));
                } catch (IOException e) {
                    throw EtcdReaderException.error(GoStyleErrorFormatter.text("open", path, e));
                }
            }
            done = true;
            return new EtcdWalReader(segments, start);
        } finally {
            if (!done) {
                closeAll(segments);
            }
        }
    }

    /** Checks whether etcd would treat a file with this name as a segment. */
    static boolean isSegment(String file) {
        return parse(file) != null;
    }

    /**
     * Scans the whole log, and returns everything that etcd would return except the entries themselves. Call this only
     * once.
     *
     * @throws EtcdReaderException if etcd would panic
     */
    Result readAll() throws EtcdReaderException {
        EtcdRecordDecoder decoder = new EtcdRecordDecoder(segments);
        try {
            while (decoder.next()) {
                records++;
                onRecord(decoder);
                checksum = decoder.running();
            }
        } catch (IOException e) {
            return failed(GoStyleErrorFormatter.text("read", decoder.bytes().path(), e), HardState.EMPTY);
        } catch (EtcdReaderException e) {
            if (e.kind() == EtcdReaderException.Kind.PANIC) {
                throw e;
            }
            if (e.kind() == EtcdReaderException.Kind.ERROR) {
                // With the OUT_OF_RANGE error only, etcd returns the hard state read so far, apparently by oversight.
                // Do the same.
                return failed(e.text(), e.text().equals(OUT_OF_RANGE) ? state : HardState.EMPTY);
            }
        }
        byte[] known = metadata == null ? new byte[0] : metadata;
        return new Result(known, state, matched ? null : "wal: snapshot not found", entries);
    }

    /** Passes the entries that were not overwritten to the sink. Call this after {@link #readAll}. */
    void entries(Sink sink) throws IOException {
        EtcdRecordDecoder decoder = new EtcdRecordDecoder(segments);
        survivors.rewind();
        try {
            for (long record = 1; record <= records; record++) {
                if (!decoder.next()) {
                    throw new EtcdReaderException(EtcdReaderException.Kind.ENDS_EARLY, "the end");
                }
                if (decoder.type() == RecordType.ENTRY.number()) {
                    Found entry = entry(decoder);
                    if (isBehindStart(entry) && survivors.contains(record, entry.index)) {
                        sink.accept(entry);
                    }
                } else if (decoder.type() == RecordType.CHECKSUM.number()) {
                    decoder.startChain(decoder.checksum());
                }
            }
            if (records > 0 && decoder.running() != checksum) {
                throw new EtcdReaderException(EtcdReaderException.Kind.ENDS_EARLY, "another one");
            }
        } catch (EtcdReaderException e) {
            throw new IOException(
                    "the log was changed while it was being read: " + e.text() + " where a record was", e);
        }
    }

    @Override
    public void close() {
        closeAll(segments);
    }

    private static void closeAll(List<BufferedFileReader> segments) {
        for (BufferedFileReader bytes : segments) {
            try {
                bytes.close();
            } catch (IOException e) {
                // Ignore the error, because the file was only read.
            }
        }
    }

    /**
     * Returns the result for a read that has failed with the given error. As in etcd, the result has no entries, even
     * if some were read before the error.
     */
    private Result failed(String error, HardState known) {
        records = 0;
        return new Result(new byte[0], known, error, 0);
    }

    private void onRecord(EtcdRecordDecoder decoder) throws IOException, EtcdReaderException {
        RecordType type = RecordType.of(decoder.type());
        if (type == null) {
            throw EtcdReaderException.error("unexpected block type " + decoder.type());
        }
        switch (type) {
            case METADATA -> onMetadata(decoder);
            case ENTRY -> onEntry(entry(decoder));
            case STATE -> onState(decoder);
            case CHECKSUM -> {
                if (decoder.running() != 0 && decoder.running() != decoder.checksum()) {
                    throw EtcdReaderException.error("wal: crc mismatch");
                }
                decoder.startChain(decoder.checksum());
            }
            case SNAPSHOT -> onSnapshot(decoder);
        }
    }

    private void onMetadata(EtcdRecordDecoder decoder) throws IOException, EtcdReaderException {
        // etcd treats a metadata record without data as absent.
        byte[] found = decoder.hasData() ? decoder.bytes().copy(decoder.dataFrom(), decoder.dataTo()) : null;
        if (metadata != null && !Arrays.equals(metadata, found == null ? new byte[0] : found)) {
            throw EtcdReaderException.error("wal: conflicting metadata found");
        }
        metadata = found;
    }

    private void onEntry(Found entry) throws EtcdReaderException {
        if (!isBehindStart(entry)) {
            return;
        }
        long before = entry.index - start.index() - 1;
        if (Long.compareUnsigned(before, entries) > 0) {
            throw EtcdReaderException.error(OUT_OF_RANGE);
        }
        if (before < entries) {
            survivors.cut(records, entry.index);
        }
        entries = before + 1;
    }

    private void onState(EtcdRecordDecoder decoder) throws IOException, EtcdReaderException {
        long term = 0;
        long vote = 0;
        long commit = 0;
        EtcdProtobufParser in = payload(decoder, "HardState");
        try {
            while (in.next()) {
                switch (in.number()) {
                    case 1 -> term = in.varint("Term");
                    case 2 -> vote = in.varint("Vote");
                    case 3 -> commit = in.varint("Commit");
                    default -> in.skip();
                }
            }
        } catch (EtcdReaderException e) {
            throw panic(e);
        }
        state = new HardState(term, vote, commit);
    }

    private void onSnapshot(EtcdRecordDecoder decoder) throws IOException, EtcdReaderException {
        long index = 0;
        long term = 0;
        EtcdProtobufParser in = payload(decoder, "Snapshot");
        try {
            while (in.next()) {
                switch (in.number()) {
                    case 1 -> index = in.varint("Index");
                    case 2 -> term = in.varint("Term");
                    default -> in.skip();
                }
            }
        } catch (EtcdReaderException e) {
            throw panic(e);
        }
        if (index == start.index()) {
            if (term != start.term()) {
                throw EtcdReaderException.error("wal: snapshot mismatch");
            }
            matched = true;
        }
    }

    private static Found entry(EtcdRecordDecoder decoder) throws IOException, EtcdReaderException {
        long index = 0;
        long term = 0;
        int type = 0;
        long from = 0;
        long to = 0;
        EtcdProtobufParser in = payload(decoder, "Entry");
        try {
            while (in.next()) {
                switch (in.number()) {
                    case 1 -> type = (int) in.varint("Type");
                    case 2 -> term = in.varint("Term");
                    case 3 -> index = in.varint("Index");
                    case 4 -> {
                        in.bytes("Data");
                        from = in.from();
                        to = in.to();
                    }
                    default -> in.skip();
                }
            }
        } catch (EtcdReaderException e) {
            throw panic(e);
        }
        return new Found(index, term, type, decoder.bytes(), from, to);
    }

    private static EtcdProtobufParser payload(EtcdRecordDecoder decoder, String message) {
        return new EtcdProtobufParser(decoder.bytes(), message, decoder.dataFrom(), decoder.dataTo());
    }

    /**
     * Creates the exception for a record that has a valid checksum but cannot be decoded. etcd would panic on such a
     * record.
     */
    private static EtcdReaderException panic(EtcdReaderException cause) {
        return EtcdReaderException.panic("unmarshal should never fail (" + cause.text() + ")");
    }

    private boolean isBehindStart(Found entry) {
        return Long.compareUnsigned(entry.index, start.index()) > 0;
    }

    private static List<Name> names(Disk disk, Path directory) throws EtcdReaderException {
        List<String> files;
        try {
            files = new ArrayList<>(disk.list(directory));
        } catch (IOException e) {
            throw EtcdReaderException.error(GoStyleErrorFormatter.text("open", directory, e));
        }
        Collections.sort(files);
        List<Name> names = new ArrayList<>();
        for (String file : files) {
            Name name = parse(file);
            if (name != null) {
                names.add(name);
            }
        }
        return names;
    }

    private static @Nullable Name parse(String file) {
        Matcher matcher = NAME.matcher(file);
        return file.endsWith(".wal") && matcher.lookingAt()
                ? new Name(
                        file,
                        Long.parseUnsignedLong(matcher.group(1), HEX),
                        Long.parseUnsignedLong(matcher.group(2), HEX))
                : null;
    }

    /**
     * Selects the last segment whose index is at most the given one, and all later segments, which must be numbered
     * consecutively.
     */
    private static List<Name> select(List<Name> names, long index) throws EtcdReaderException {
        int first = names.size() - 1;
        while (first >= 0 && Long.compareUnsigned(names.get(first).index, index) > 0) {
            first--;
        }
        if (first < 0) {
            throw notFound();
        }
        List<Name> selected = names.subList(first, names.size());
        long last = 0;
        for (Name name : selected) {
            // Like etcd, skip the check for consecutive sequence numbers if the previous segment has the number 0.
            if (last != 0 && name.sequence != last + 1) {
                throw notFound();
            }
            last = name.sequence;
        }
        return selected;
    }

    private static EtcdReaderException notFound() {
        return EtcdReaderException.error("wal: file not found");
    }
}
