package dev.coracle.wal.internal;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The two numbers in a segment's file name.
 *
 * @param sequence the segment's number; segments are numbered consecutively from 0
 * @param index the next expected log index when the segment was started
 */
public record SegmentName(long sequence, long index) {
    public static final SegmentName FIRST = new SegmentName(0, 0);

    /** The file name extension of segments. */
    static final String SUFFIX = ".wal";

    private static final int HEX = 16;
    private static final Pattern PATTERN = Pattern.compile("([0-9a-f]{16})-([0-9a-f]{16})\\.wal");

    /** Parses a segment's file name, or returns null if the file is not a segment. */
    public static @Nullable SegmentName parse(String fileName) {
        Matcher matcher = PATTERN.matcher(fileName);
        return matcher.matches()
                ? new SegmentName(
                        Long.parseUnsignedLong(matcher.group(1), HEX), Long.parseUnsignedLong(matcher.group(2), HEX))
                : null;
    }

    public String fileName() {
        return String.format(Locale.ROOT, "%016x-%016x%s", sequence, index, SUFFIX);
    }
}
