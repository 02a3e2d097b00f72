package dev.coracle.wal;

import dev.coracle.raft.Bytes;
import dev.coracle.wal.internal.RecordType;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A raw record of the write-ahead log, with its position on disk.
 *
 * @param file the segment file
 * @param offset the offset of the record's length word in the segment
 * @param type the record's type
 * @param checksum the running checksum of all data up to and including this record's
 * @param data the record's data, or null if it has none
 */
public record WalRecord(
        Path file,
        long offset,
        RecordType type,
        int checksum,
        @Nullable Bytes data) {}
