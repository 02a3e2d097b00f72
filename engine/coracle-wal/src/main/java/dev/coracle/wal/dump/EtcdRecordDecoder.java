package dev.coracle.wal.dump;

import dev.coracle.wal.internal.RecordType;
import dev.coracle.wal.record.RunningChecksum;
import java.io.IOException;
import java.util.List;

/**
 * Reads the records of consecutive segments exactly as etcd 3.4.23's decoder does, including the errors that it
 * tolerates.
 */
final class EtcdRecordDecoder {
    private static final int LENGTH_BYTES = Long.BYTES;
    private static final long LENGTH_MASK = (1L << 56) - 1;
    private static final int PADDING_SHIFT = 56;
    private static final int PADDING_MASK = 7;

    /** The record size, including padding, at which etcd 3.4 rejects a record. */
    private static final long MOST_BYTES = 10 << 20;

    /** The sector size, which etcd assumes that a disk writes atomically. */
    private static final int SECTOR_BYTES = 512;

    private final List<BufferedFileReader> segments;
    private final RunningChecksum running = new RunningChecksum();
    private int current;
    private long position;

    private long type;
    private int checksum;
    private boolean hasData;
    private long dataFrom;
    private long dataTo;

    /**
     * Creates a decoder that reads the given segments in order. The first of them need not be the first segment of the
     * log.
     */
    EtcdRecordDecoder(List<BufferedFileReader> segments) {
        this.segments = segments;
    }

    /** Advances to the next record, and returns false where etcd would see the end of the log. */
    boolean next() throws IOException, EtcdReaderException {
        long length = nextLength();
        if (length == 0) {
            return false;
        }
        long recordBytes = length & LENGTH_MASK;
        int padding = length < 0 ? (int) (length >>> PADDING_SHIFT) & PADDING_MASK : 0;
        if (recordBytes >= MOST_BYTES - padding) {
            throw EtcdReaderException.error("wal: max entry size limit exceeded");
        }
        long start = position + LENGTH_BYTES;
        long end = start + recordBytes + padding;
        if (end > bytes().size()) {
            throw EtcdReaderException.endsEarly();
        }
        try {
            parse(start, start + recordBytes);
            verify();
        } catch (EtcdReaderException e) {
            if (e.kind() == EtcdReaderException.Kind.ERROR && isTorn(start, end)) {
                throw EtcdReaderException.endsEarly();
            }
            throw e;
        }
        position = end;
        return true;
    }

    /** Returns the current record's type number. */
    long type() {
        return type;
    }

    /** Returns the checksum stored in the current record. */
    int checksum() {
        return checksum;
    }

    /** Returns true if the current record has a data field, even an empty one. */
    boolean hasData() {
        return hasData;
    }

    /** Returns the contents of the current record's segment. */
    BufferedFileReader bytes() {
        return segments.get(current);
    }

    long dataFrom() {
        return dataFrom;
    }

    long dataTo() {
        return dataTo;
    }

    /** Returns the running checksum of all data read so far. */
    int running() {
        return running.value();
    }

    /** Continues the checksum chain from the value in a checksum record. */
    void startChain(int value) {
        running.start(value);
    }

    /**
     * Reads the length prefix of the next record, moving to a later segment if necessary. Returns 0 if no record
     * follows.
     */
    private long nextLength() throws IOException, EtcdReaderException {
        while (current < segments.size()) {
            long left = bytes().size() - position;
            if (left > 0 && left < LENGTH_BYTES) {
                throw EtcdReaderException.endsEarly();
            }
            long length = left == 0 ? 0 : bytes().littleEndian(position);
            if (length != 0) {
                return length;
            }
            bytes().release();
            current++;
            position = 0;
        }
        return 0;
    }

    private void parse(long from, long to) throws IOException, EtcdReaderException {
        type = 0;
        checksum = 0;
        hasData = false;
        dataFrom = from;
        dataTo = from;
        EtcdProtobufParser in = new EtcdProtobufParser(bytes(), "Record", from, to);
        while (in.next()) {
            switch (in.number()) {
                case 1 -> type = in.varint("Type");
                case 2 -> checksum = (int) in.varint("Crc");
                case 3 -> {
                    in.bytes("Data");
                    hasData = true;
                    dataFrom = in.from();
                    dataTo = in.to();
                }
                default -> in.skip();
            }
        }
    }

    private void verify() throws IOException, EtcdReaderException {
        if (type == RecordType.CHECKSUM.number()) {
            return;
        }
        bytes().checksum(dataFrom, dataTo, running);
        if (running.value() != checksum) {
            throw EtcdReaderException.error("walpb: crc mismatch");
        }
    }

    /**
     * Checks whether a record is torn by etcd's rule: it is in the last segment, and one of its sectors contains only
     * zeros.
     */
    private boolean isTorn(long from, long to) throws IOException {
        if (current < segments.size() - 1) {
            return false;
        }
        for (long at = from; at < to; ) {
            long sectorEnd = Math.min(to, (at / SECTOR_BYTES + 1) * SECTOR_BYTES);
            if (bytes().isZero(at, sectorEnd)) {
                return true;
            }
            at = sectorEnd;
        }
        return false;
    }
}
