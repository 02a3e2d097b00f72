package dev.coracle.effects;

import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The place of an effect in its group's log. Later effects have greater ids, also after a restore.
 *
 * @param term the term of the command's entry
 * @param index the index of that entry
 * @param position rises among the events of that command, and among its messages
 */
public record EffectId(long term, long index, int position) implements Comparable<EffectId> {
    /** Less than the id of any effect. */
    public static final EffectId NONE = new EffectId(0, 0, 0);

    private static final Pattern TEXT = Pattern.compile("(\\p{XDigit}{1,16})-(\\p{XDigit}{1,16})-(\\p{XDigit}{1,8})");

    /**
     * Reads what {@link #toString} wrote. Leading zeros may be left out.
     *
     * @throws IllegalArgumentException if the text is no id
     */
    public static EffectId parse(String text) {
        Matcher parts = TEXT.matcher(text.strip());
        if (!parts.matches()) {
            throw new IllegalArgumentException("id: \"" + text.replaceAll("\\p{Cc}", " ")
                    + "\" must be three hexadecimal numbers with hyphens between them, as the status shows it");
        }
        return new EffectId(
                Long.parseUnsignedLong(parts.group(1), 16),
                Long.parseUnsignedLong(parts.group(2), 16),
                Integer.parseUnsignedInt(parts.group(3), 16));
    }

    /** Whether this effect came later than another one of its group. */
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

    /** Returns 42 ASCII characters, whose alphabetical order is that of the ids. */
    @Override
    public String toString() {
        HexFormat hex = HexFormat.of();
        return hex.toHexDigits(term) + "-" + hex.toHexDigits(index) + "-" + hex.toHexDigits(position);
    }
}
