package dev.coracle.rocksdb;

import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * Classifies RocksDB's errors by status code. The OS messages that they include are not used, since those may be
 * translated.
 */
final class RocksDbErrorClassifier {
    private RocksDbErrorClassifier() {}

    /**
     * Returns whether a RocksDB error means that the disk is full. The status {@code Incomplete} is treated as a full
     * disk too. It means that writes are stalled until RocksDB retries a failed flush or compaction. On a local file
     * system, the cause of such a failure is lack of space.
     */
    static boolean isDiskFull(RocksDBException e) {
        return hasCode(e, Status.Code.Incomplete)
                || (hasCode(e, Status.Code.IOError) && e.getStatus().getSubCode() == Status.SubCode.NoSpace);
    }

    static boolean isMisuse(RocksDBException e) {
        return hasCode(e, Status.Code.InvalidArgument) || hasCode(e, Status.Code.NotSupported);
    }

    static boolean isNewerFormat(RocksDBException e) {
        return isDamage(e) && String.valueOf(e.getMessage()).contains("unsupported format_version");
    }

    static boolean isDamage(RocksDBException e) {
        return hasCode(e, Status.Code.Corruption);
    }

    private static boolean hasCode(RocksDBException e, Status.Code code) {
        return e.getStatus() != null && e.getStatus().getCode() == code;
    }
}
