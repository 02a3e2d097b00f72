package dev.coracle.wal.shared;

import dev.coracle.wal.WalOptions;

/**
 * The thresholds of a {@link SharedLogStore}.
 *
 * @param journal the options of the shared write-ahead log
 * @param summaryBytes the journal growth after which housekeeping writes a summary (a snapshot of the journal);
 *     {@link SharedLogStore#makeRoom} refuses writes at twice this size. Each record's heap overhead counts too.
 * @param fileBytes the size at which a group starts a new entry file. A new file is also started once 1/32 of this size
 *     has been released from the current file.
 * @param minFilingBytes the total size that a group's committed entries must reach before they are moved from the
 *     summary to the group's files
 */
public record SharedLogOptions(WalOptions journal, long summaryBytes, int fileBytes, int minFilingBytes) {
    /**
     * The default options: the journal's defaults, a summary every 32 MiB, and entry files of 8 MiB that grow by at
     * least 2 KiB at a time.
     */
    public static final SharedLogOptions DEFAULTS = of(WalOptions.DEFAULTS, Long.MAX_VALUE);

    /** Creates the options, and checks that all thresholds are positive. */
    public SharedLogOptions {
        requirePositive("summaryBytes", summaryBytes);
        requirePositive("fileBytes", fileBytes);
        requirePositive("minFilingBytes", minFilingBytes);
    }

    /**
     * Returns the defaults, scaled down so that a round covers at most one segment, and the entries in memory take at
     * most an eighth of the heap.
     *
     * @param heapBytes 0 if the size of the heap is unknown
     */
    public static SharedLogOptions of(WalOptions journal, long heapBytes) {
        long share = heapBytes == 0 ? Long.MAX_VALUE : heapBytes / 16;
        int summaryBytes = (int) Math.min(Math.min(32 << 20, share), journal.segmentBytes());
        return new SharedLogOptions(journal, summaryBytes, summaryBytes / 4, Math.min(2048, summaryBytes / 16));
    }

    private static void requirePositive(String name, long value) {
        if (value <= 0) {
            throw new IllegalArgumentException(name + " " + value + " must be positive");
        }
    }
}
