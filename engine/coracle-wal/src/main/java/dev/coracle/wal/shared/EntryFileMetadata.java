package dev.coracle.wal.shared;

import java.util.List;

/**
 * Describes the valid contents of one file of a Raft group's log entries. The file on disk may be longer if a crash
 * interrupted a write.
 *
 * @param spans the blocks of entries in the file. There is at least one, the first starts at offset 0, and there are no
 *     gaps in offsets or log indexes
 */
record EntryFileMetadata(List<Span> spans) {
    /**
     * A block of consecutive entries in a file that is read as a unit. It holds the log indexes {@code first} to
     * {@code last}, in the byte range [start, end).
     */
    record Span(long first, long last, long start, long end) {}

    EntryFileMetadata {
        spans = List.copyOf(spans);
    }

    long first() {
        return spans.get(0).first();
    }

    long last() {
        return spans.get(spans.size() - 1).last();
    }

    long length() {
        return spans.get(spans.size() - 1).end();
    }

    /** Returns the block of this file that contains the entry with the given log index. */
    Span spanOf(long index) {
        return spans.stream().filter(span -> index <= span.last()).findFirst().orElseThrow();
    }
}
