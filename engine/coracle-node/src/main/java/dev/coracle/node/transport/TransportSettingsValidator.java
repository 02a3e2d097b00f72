package dev.coracle.node.transport;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Validates a transport's settings. A failed check throws an {@link IllegalArgumentException} that names the setting,
 * its value and the rule.
 */
public final class TransportSettingsValidator {
    private TransportSettingsValidator() {}

    /** Checks that a required setting is not null. */
    public static void present(@Nullable Object value, String field) {
        if (value == null) {
            throw new IllegalArgumentException(field + " must be given");
        }
    }

    /** Throws an exception that names the setting, its value and the rule, unless {@code holds} is true. */
    public static void require(boolean holds, String field, Object value, String rule) {
        if (!holds) {
            throw new IllegalArgumentException(field + " " + value + " " + rule);
        }
    }

    /** Checks that a number is positive, and returns it. */
    public static int positive(int value, String field) {
        require(value > 0, field, value, "must be more than 0");
        return value;
    }

    /** Checks that a duration is positive and at most one day, and returns it. */
    public static Duration positive(Duration value, String field) {
        require(!value.isZero() && !value.isNegative(), field, value, "must be more than 0");
        require(value.compareTo(Duration.ofDays(1)) <= 0, field, value, "must be at most a day");
        return value;
    }
}
