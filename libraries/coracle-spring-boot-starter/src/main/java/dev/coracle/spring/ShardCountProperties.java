package dev.coracle.spring;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Reads the number of shards of each group type or entity type from Spring properties of the form
 * {@code PREFIX.typeName}.
 *
 * <p>Case and hyphens in type names are ignored, because environment variables cannot express them. If two type names
 * differ only in case or hyphens, an exact match is required.
 */
final class ShardCountProperties {
    private ShardCountProperties() {}

    /**
     * Returns the configured number of shards for each type, keyed by the type's exact name.
     *
     * @throws IllegalArgumentException if a property matches no type, or a number is less than 1
     */
    static Map<String, Integer> read(Environment environment, String prefix, String kindOfBean, List<String> types) {
        Binder binder = Binder.get(environment);
        Map<String, Integer> counts = new HashMap<>();
        // Several property keys can match the same type. The binder returns the keys from the highest-priority property
        // source first, so keep the first value for each type.
        binder.bind(prefix, Bindable.mapOf(String.class, Integer.class))
                .orElse(Map.of())
                .forEach((key, count) -> counts.putIfAbsent(
                        typeOf(key, types)
                                .orElseThrow(() -> new IllegalArgumentException(prefix + "." + key + ": " + count
                                        + " must name the type of " + kindOfBean + " bean, which is one of " + types)),
                        count));
        // Also bind each type's property by its full name. Binding the whole map does not find environment variables
        // for type names with several words, such as CORACLE_HOST_ENTITY_SHARDS_ORDER_LINES.
        for (String type : types) {
            if (similar(type, types).size() == 1) {
                String key = type.toLowerCase(Locale.ROOT).replaceAll("[._]", "-");
                binder.bind(prefix + "." + key, Integer.class).ifBound(count -> counts.put(type, count));
            }
        }
        counts.forEach((type, count) -> {
            if (count < 1) {
                throw new IllegalArgumentException(prefix + "." + type + ": " + count + " must be at least 1");
            }
        });
        return counts;
    }

    /**
     * Returns the type name that matches a property key, preferring an exact match. The result is empty if no name or
     * several names match.
     */
    static Optional<String> typeOf(String key, List<String> types) {
        List<String> matches = types.contains(key) ? List.of(key) : similar(key, types);
        return matches.size() == 1 ? Optional.of(matches.get(0)) : Optional.empty();
    }

    private static List<String> similar(String key, List<String> types) {
        return types.stream()
                .filter(type -> type.replaceAll("[._-]", "").equalsIgnoreCase(key.replaceAll("[._-]", "")))
                .toList();
    }
}
