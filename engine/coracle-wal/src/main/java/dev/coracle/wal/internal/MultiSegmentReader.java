package dev.coracle.wal.internal;

import dev.coracle.codec.CodecException;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Entry;
import dev.coracle.wal.TornTail;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads and validates the records of a write-ahead log across all its segment files. It rejects a missing segment, an
 * invalid segment header, a broken checksum chain, conflicting metadata and unknown record types.
 *
 * <p>The reader must distinguish a torn tail, which is an unsynced write that a crash interrupted, from corruption of
 * synced data. Damage counts as a torn tail only if it is in the last segment, is after the last known sync, and no
 * valid record lies more than {@code maxBatchBytes} beyond it. The last rule holds because Coracle never writes more
 * than that between two syncs. etcd's reader is less strict, and can mistake a corrupt length for the end of the log.
 *
 * <p>Other programs, such as etcd, do not limit the size of their writes. If one of them may have written last, valid
 * records after the damage do not prove corruption. A commit index in those records still shows which entries must have
 * been durable; see {@link #provenIndex}.
 */
public final class MultiSegmentReader {
    /** The number of records in a segment header: a checksum record and a metadata record. */
    private static final int HEAD_RECORDS = 2;

    /**
     * The result of checking the log against its sync mark, which is the separately stored position and checksum of the
     * last sync.
     */
    private enum MarkFound {
        /** The reader has not yet reached the recorded position of the last sync. */
        NOT_YET,
        /** The log's checksum at the position of the last sync equals the recorded checksum. */
        YES,
        /**
         * The recorded last sync does not match this log. Either no record ends at its position, or the checksum there
         * differs.
         */
        NO
    }

    private final List<WalSegment> segments;
    private final int maxBatchBytes;
    private final @Nullable LastSyncedPosition mark;

    /**
     * The index in {@code segments} of the file in which the log's last sync ended. If that file is missing, the value
     * is {@code segments.size()} if it would be the next segment, and -1 otherwise.
     */
    private final int markedSegment;

    private MarkFound markFound = MarkFound.NOT_YET;

    private int opened;

    /** The segment of the current record, or the last segment at the end of the log. */
    private WalSegment segment;

    private @Nullable SegmentReader reader;
    private @Nullable RecordType type;
    private int recordsInSegment;
    private @Nullable Bytes metadata;
    private @Nullable TornTail tornTail;
    private long provenIndex;

    /**
     * Creates a reader for one or more segments, sorted by sequence number.
     *
     * @param mark the recorded position of the log's last sync, or null if none is known
     */
    public MultiSegmentReader(List<WalSegment> segments, int maxBatchBytes, @Nullable LastSyncedPosition mark) {
        this.segments = segments;
        this.segment = segments.get(0);
        this.maxBatchBytes = maxBatchBytes;
        this.mark = mark;
        this.markedSegment = mark == null ? -1 : find(mark.segment(), segments);
    }

    private static int find(SegmentName name, List<WalSegment> segments) {
        for (int i = 0; i < segments.size(); i++) {
            if (segments.get(i).name().equals(name)) {
                return i;
            }
        }
        long last = segments.get(segments.size() - 1).name().sequence();
        return Long.compareUnsigned(name.sequence(), last) > 0 ? segments.size() : -1;
    }

    /** Advances to the next record, and returns false at the end of the log. */
    public boolean next() throws StorageException {
        try {
            if (opened == 0) {
                openNext(0);
            }
            while (true) {
                SegmentReader.Outcome outcome = reader().next();
                if (outcome == SegmentReader.Outcome.RECORD) {
                    onRecord();
                    seekMark();
                    return true;
                }
                if (recordsInSegment < HEAD_RECORDS) {
                    throw badHead(reader().damage());
                }
                if (opened == segments.size()) {
                    inspectTail(outcome);
                    return false;
                }
                if (outcome == SegmentReader.Outcome.DAMAGE) {
                    throw StorageExceptionFactory.corrupt(
                            segment.path(), end(), "a record or the end", reader().damage());
                }
                openNext(checksum());
            }
        } catch (IOException e) {
            throw StorageExceptionFactory.failed("read", segment.path(), e);
        }
    }

    public WalSegment segment() {
        return segment;
    }

    public RecordType type() {
        return Objects.requireNonNull(type, "read nothing yet");
    }

    public long offset() {
        return reader().offset();
    }

    /** Returns a copy of the current record's data, or null if it has none. */
    @Nullable
    public Bytes data() {
        return reader().data();
    }

    /** Returns a copy of the current record's data, and reports corruption if it has none. */
    public byte[] requireData() throws StorageException {
        requireHasData();
        return Objects.requireNonNull(reader().data()).array();
    }

    /** Returns the header of the entry in the current record. The object is reused by the next call. */
    public EntryHeaderParser entryHead() throws StorageException, CodecException {
        requireHasData();
        return reader().entryHead();
    }

    /** Decodes the entry in the current record. */
    public Entry entry() throws StorageException, CodecException {
        requireHasData();
        return reader().entry();
    }

    private void requireHasData() throws StorageException {
        if (!reader().hasData()) {
            throw corrupt("a record of type " + type() + " with data", "one without");
        }
    }

    /** Returns the metadata from the segment headers. */
    @Nullable
    public Bytes metadata() {
        return metadata;
    }

    /** Returns the offset at which the last record ends. Valid after all records have been read. */
    public long end() {
        return reader().end();
    }

    /** Returns the running checksum of all data read so far. */
    public int checksum() {
        return reader == null ? 0 : reader.running();
    }

    /**
     * Returns the torn tail after the last record, or null if there is none. Valid after all records have been read.
     */
    @Nullable
    public TornTail tornTail() {
        return tornTail;
    }

    /**
     * Returns the recorded position of the last sync, or null if it cannot be trusted. It is not trusted if it does not
     * match this log, or if another program appears to have appended records beyond that position. Call this only after
     * all records have been read.
     */
    @Nullable
    public LastSyncedPosition ownMark() {
        return mark != null && markFound == MarkFound.YES && !(mark.closed() && goesOnBehind(mark)) ? mark : null;
    }

    /**
     * Returns a log index up to which the log must have been durable, or 0 if none is known. If the log becomes
     * unreadable before this index, the cause is corruption rather than an interrupted write.
     *
     * <p>The index is taken from the valid records that lie more than {@code maxBatchBytes} beyond the unreadable part.
     * It is the highest commit index in those records.
     */
    long provenIndex() {
        return provenIndex;
    }

    /** Creates an exception that reports the current record as corrupt. */
    public StorageException corrupt(String expected, String found) {
        return StorageExceptionFactory.corrupt(segment.path(), offset(), expected, found);
    }

    private SegmentReader reader() {
        return Objects.requireNonNull(reader, "read nothing yet");
    }

    private void openNext(int checksum) throws IOException, StorageException {
        WalSegment next = segments.get(opened);
        long sequence = next.name().sequence();
        if (opened > 0 && sequence != segment.name().sequence() + 1) {
            throw StorageExceptionFactory.corrupt(
                    next.path(),
                    0,
                    "sequence " + (segment.name().sequence() + 1) + ", which follows " + segment.path(),
                    "sequence " + sequence + ": a segment is missing");
        }
        segment = next;
        reader = new SegmentReader(segment.file(), checksum);
        recordsInSegment = 0;
        opened++;
    }

    private void onRecord() throws StorageException {
        RecordType known = RecordType.of(reader().type());
        if (known == null) {
            throw corrupt("a record of type 1 to " + RecordType.values().length, "type " + reader().type());
        }
        type = known;
        recordsInSegment++;
        if (known != RecordType.CHECKSUM && recordsInSegment == 1) {
            throw badHead("a record of type " + known);
        }
        if (known != RecordType.METADATA && recordsInSegment == HEAD_RECORDS) {
            throw badHead("a second record of type " + known);
        }
        if (known == RecordType.CHECKSUM) {
            onChecksum();
        } else if (known == RecordType.METADATA) {
            onMetadata();
        }
    }

    private void onChecksum() throws StorageException {
        if (recordsInSegment > 1) {
            throw corrupt("a checksum record only at the start of a segment", "another one later in it");
        }
        int checksum = reader().checksum();
        // A segment's checksum record holds the checksum of all earlier segments. For the first segment that is read,
        // it cannot be verified if earlier segments have been deleted.
        boolean known = opened > 1 || segment.name().sequence() == 0;
        if (known && checksum != reader().running()) {
            throw corrupt(
                    "checksum " + Integer.toHexString(reader().running()) + " of the segments before",
                    Integer.toHexString(checksum));
        }
        reader().startChain(checksum);
    }

    private void onMetadata() throws StorageException {
        if (recordsInSegment > HEAD_RECORDS) {
            throw corrupt("metadata only at the start of a segment", "more later in it");
        }
        Bytes found = reader().data();
        if (opened == 1) {
            metadata = found;
        } else if (!Objects.equals(metadata, found)) {
            throw corrupt("the metadata of the segments before, " + text(metadata), text(found));
        }
    }

    /**
     * Creates the exception for an invalid segment header. This is always corruption, because a segment gets its name
     * only after its header has been synced.
     */
    private StorageException badHead(String found) {
        return StorageExceptionFactory.corrupt(
                segment.path(), end(), "the head of a segment: a checksum record, then a metadata record", found);
    }

    /**
     * Compares the log with the recorded position and checksum of its last sync, once the reader has reached that
     * position. The result is stored in {@code markFound}.
     */
    private void seekMark() {
        if (mark != null && markFound == MarkFound.NOT_YET && opened - 1 == markedSegment && end() >= mark.offset()) {
            boolean same = end() == mark.offset() && checksum() == mark.checksum();
            markFound = same ? MarkFound.YES : MarkFound.NO;
        }
    }

    private boolean goesOnBehind(LastSyncedPosition closed) {
        return opened - 1 != markedSegment || end() != closed.offset() || tornTail != null;
    }

    /**
     * Throws an exception if the log ends before the recorded position of its last sync, because synced data is then
     * missing. Does nothing if that position was recorded for a different log.
     */
    private void requireMark() throws StorageException {
        if (mark == null || markFound != MarkFound.NOT_YET || markedSegment < 0) {
            return;
        }
        Path path = segment.path();
        throw StorageExceptionFactory.corrupt(
                path,
                end(),
                "what was synced up to index " + mark.index() + " and offset " + mark.offset() + " of "
                        + mark.segment().fileName() + ", as "
                        + SyncPositionFile.pathOf(SegmentDirectory.parentOf(path))
                                .getFileName()
                        + " beside the log says (delete that file if another log was put here on purpose)",
                reader().damage());
    }

    private void inspectTail(SegmentReader.Outcome outcome) throws IOException, StorageException {
        long end = end();
        String damage = reader().damage();
        requireMark();
        long contentEnd = reader().contentEnd();
        if (contentEnd == end && outcome == SegmentReader.Outcome.END) {
            return;
        }
        tornTail = new TornTail(segment.path(), end, contentEnd - end, damage);
        long proven = reader().findProvenRecord(end + (maxBatchBytes + 7L & ~7L), contentEnd);
        if (ownMark() == null) {
            provenIndex = provenIndex(segment, proven, contentEnd);
        } else if (proven >= 0) {
            throw StorageExceptionFactory.corrupt(
                    segment.path(),
                    end,
                    "a record, as intact ones follow at offset " + proven + ", further on than the " + maxBatchBytes
                            + " bytes of one batch",
                    damage);
        }
    }

    /**
     * Scans a segment between two offsets for records with valid checksums, and returns the highest commit index that
     * those records contain.
     */
    private static long provenIndex(WalSegment segment, long from, long to) throws IOException {
        long highest = 0;
        SegmentReader behind = new SegmentReader(segment.file(), 0);
        for (long proven = from; proven >= 0; proven = behind.findProvenRecord(behind.end() + 8, to)) {
            behind.goBehindProven(proven);
            while (behind.next() == SegmentReader.Outcome.RECORD) {
                highest = Math.max(highest, committedBy(behind.type(), behind.data()));
            }
        }
        return highest;
    }

    private static long committedBy(long type, @Nullable Bytes data) {
        try {
            if (data != null && type == RecordType.STATE.number()) {
                return StateRecordCodec.INSTANCE.decode(data.array()).commit();
            } else if (data != null && type == RecordType.SNAPSHOT.number()) {
                return SnapshotRecordCodec.INSTANCE.decode(data.array()).index();
            }
        } catch (CodecException e) {
            // Ignore a record that cannot be decoded. It gives no evidence of a commit index.
        }
        return 0;
    }

    public static String text(@Nullable Bytes bytes) {
        return bytes == null ? "none" : HexFormat.of().formatHex(bytes.array());
    }
}
