package dev.coracle.wal.shared;

import dev.coracle.wal.WalOptions;

/**
 * The thresholds of a {@link SharedLogStore}.
 *
 * @param journal the options of the journal, which is the write-ahead log that all groups share
 * @param summaryBytes the amount of new journal data that triggers a compaction of the journal. Each record counts with
 *     its size plus its heap overhead. {@link SharedLogStore#makeRoom} refuses writes at twice this amount
 * @param fileBytes the size at which a group starts a new entry file. It also starts a new file once the obsolete
 *     entries in the current file exceed 1/32 of this size
 * @param minFilingBytes the threshold for moving entries out of the journal. A compaction moves a group's committed
 *     entries to the group's own files only if their total size is at least this value. Otherwise it stores them in the
 *     journal's snapshot
 */
public record SharedLogOptions(WalOptions journal, long summaryBytes, int fileBytes, int minFilingBytes) {
    /**
     * The default options. The journal has the default write-ahead log options, and is compacted after every 32 MiB. A
     * group's entry files are 8 MiB in size, and entries are moved to them only in amounts of at least 2 KiB.
     */
    public static final SharedLogOptions DEFAULTS = of(WalOptions.DEFAULTS, Long.MAX_VALUE);

    /** Creates the options, and checks that all thresholds are positive. */
    public SharedLogOptions {
        requirePositive("summaryBytes", summaryBytes);
        requirePositive("fileBytes", fileBytes);
        requirePositive("minFilingBytes", minFilingBytes);
    }

    /**
     * Returns the default options, scaled down if necessary for the given segment size and heap size. The journal is
     * then compacted at least once per segment, and the entries in memory use at most an eighth of the heap.
     *
     * @param heapBytes the size of the heap, or 0 if it is unknown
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
