package dev.coracle.rocksdb;

import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Classifies RocksDB's errors by their codes. Their texts quote the system's messages, which may be translated. */
final class Statuses {
    private Statuses() {}

    /**
     * A write is {@code Incomplete} if it was stalled behind background work that RocksDB is going to repeat. On a local file
     * system that is work which found no space.
     */
    static boolean isDiskFull(RocksDBException e) {
        return hasCode(e, Status.Code.Incomplete)
                || (hasCode(e, Status.Code.IOError) && e.getStatus().getSubCode() == Status.SubCode.NoSpace);
    }

    static boolean isMisuse(RocksDBException e) {
        return hasCode(e, Status.Code.InvalidArgument) || hasCode(e, Status.Code.NotSupported);
    }

    static boolean isDamage(RocksDBException e) {
        return hasCode(e, Status.Code.Corruption);
    }

    private static boolean hasCode(RocksDBException e, Status.Code code) {
        return e.getStatus() != null && e.getStatus().getCode() == code;
    }
}
