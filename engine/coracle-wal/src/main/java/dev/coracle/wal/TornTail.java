package dev.coracle.wal;

import java.nio.file.Path;

/**
 * The remains of an incomplete write after the log's last complete record, left by a crash. The data was never synced,
 * and so was never acknowledged.
 *
 * @param file the segment file
 * @param offset the offset at which the last complete record ends
 * @param bytes the number of bytes from that offset through the last non-zero byte
 * @param reason why the data is not a valid record
 */
public record TornTail(Path file, long offset, long bytes, String reason) {
    /** Returns a description of this torn tail with its size, offset, file and reason. */
    @Override
    public String toString() {
        return bytes + " bytes at offset " + offset + " of " + file + " (" + reason + ")";
    }
}
