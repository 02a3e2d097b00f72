package dev.coracle.wal.shared;

import java.util.List;

/**
 * The valid part of one file of a group's entries. The file may be longer, if a crash interrupted housekeeping.
 *
 * @param spans never empty; contiguous in both indexes and offsets, starting at offset 0
 */
record EntryFile(List<Span> spans) {
    /** The entries from {@code first} to {@code last}, in the bytes [start, end). They are read together. */
    record Span(long first, long last, long start, long end) {}

    EntryFile {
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

    /** Returns the span that holds an index of this file. */
    Span spanOf(long index) {
        return spans.stream().filter(span -> index <= span.last()).findFirst().orElseThrow();
    }
}
