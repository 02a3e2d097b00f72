package dev.coracle.entities.internal.conversion;

import java.util.Map;
import java.util.Set;

/**
 * The facts about a conversion that a shard has recorded, and that the two schemas alone do not show.
 *
 * @param functions maps a written type's name to the {@linkplain ValueMigration#key key} of its first function, or
 *     to {@link #NO_FUNCTION}
 * @param addedFields maps a {@code Type.field} that the written type lacks to the type with which the field was added
 * @param outdatedTypes the names of the reader's types that a function had replaced before the value was written
 */
public record ConversionFacts(
        Map<String, String> functions, Map<String, String> addedFields, Set<String> outdatedTypes) {
    public static final String NO_FUNCTION = "";
    public static final ConversionFacts NONE = new ConversionFacts(Map.of(), Map.of(), Set.of());
}
