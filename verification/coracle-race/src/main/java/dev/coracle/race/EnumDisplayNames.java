package dev.coracle.race;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;
import picocli.CommandLine.TypeConversionException;

/**
 * Converts between enum constants and their names in options and tables, such as {@code microraft-file} for
 * {@code MICRORAFT_FILE}.
 */
final class EnumDisplayNames {
    private EnumDisplayNames() {}

    /**
     * Returns the name under which an enum constant appears in options and tables: lowercase, with hyphens for
     * underscores.
     */
    static String of(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the enum constant with the given command-line name, such as {@code microraft-file}. */
    static <E extends Enum<E>> E parse(Class<E> type, String title) {
        for (E constant : type.getEnumConstants()) {
            if (of(constant).equals(title)) {
                return constant;
            }
        }
        throw new TypeConversionException("'" + title + "' must be one of "
                + Arrays.stream(type.getEnumConstants())
                        .map(EnumDisplayNames::of)
                        .collect(Collectors.joining(", ")));
    }
}
