package dev.coracle.effects;

import dev.coracle.node.text.LogText;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies an event, message or timer (an effect) by the position of the command that caused it in the group's log.
 * Later effects have greater IDs, even after a restore from a backup.
 *
 * @param term the term of the log entry whose command caused the effect
 * @param index the index of that log entry
 * @param position the sequence number of the effect within that command. Positions are comparable only among the
 *     command's events, or among its messages to the same recipient
 */
public record EffectId(long term, long index, int position) implements Comparable<EffectId> {
    /** A sentinel ID that is less than the ID of any effect. */
    public static final EffectId NONE = new EffectId(0, 0, 0);

    private static final Pattern TEXT = Pattern.compile("(\\p{XDigit}{1,16})-(\\p{XDigit}{1,16})-(\\p{XDigit}{1,8})");

    /**
     * Parses an effect ID in the format of {@link #toString}. Leading zeros may be omitted.
     *
     * @throws IllegalArgumentException if the string is not a valid effect ID
     */
    public static EffectId parse(String text) {
        Matcher parts = TEXT.matcher(text.strip());
        if (!parts.matches()) {
            throw new IllegalArgumentException("id: \"" + LogText.oneLine(text)
                    + "\" must be three hexadecimal numbers with hyphens between them, as the status shows it");
        }
        return new EffectId(
                Long.parseUnsignedLong(parts.group(1), 16),
                Long.parseUnsignedLong(parts.group(2), 16),
                Integer.parseUnsignedInt(parts.group(3), 16));
    }

    /** Returns true if this effect occurred after the given effect of the same group. */
    public boolean isAfter(EffectId other) {
        return compareTo(other) > 0;
    }

    @Override
    public int compareTo(EffectId other) {
        if (term != other.term) {
            return Long.compareUnsigned(term, other.term);
        }
        return index != other.index
                ? Long.compareUnsigned(index, other.index)
                : Integer.compareUnsigned(position, other.position);
    }

    /** Returns this ID as a string of 42 ASCII characters. The strings sort in the same order as the IDs. */
    @Override
    public String toString() {
        HexFormat hex = HexFormat.of();
        return hex.toHexDigits(term) + "-" + hex.toHexDigits(index) + "-" + hex.toHexDigits(position);
    }
}
