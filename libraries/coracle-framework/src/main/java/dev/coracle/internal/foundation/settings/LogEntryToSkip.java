package dev.coracle.internal.foundation.settings;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Identifies one entry in one cluster's log. Its string form is {@code CLUSTER:INDEX}. */
public record LogEntryToSkip(long clusterId, long index) {
    private static final Pattern FORMAT = Pattern.compile("(\\p{XDigit}{1,16}):([1-9]\\d{0,17})");

    /** Parses a setting's value, or throws an {@link IllegalArgumentException} that names the setting. */
    public static LogEntryToSkip parse(String setting, String text) {
        Matcher parts = FORMAT.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException(setting + ": \"" + text + "\" must be CLUSTER:INDEX, a hexadecimal"
                    + " cluster id and an index above 0; copy it from the error of the stopped member");
        }
        return new LogEntryToSkip(Long.parseUnsignedLong(parts.group(1), 16), Long.parseLong(parts.group(2)));
    }

    @Override
    public String toString() {
        return Long.toHexString(clusterId) + ":" + index;
    }
}
