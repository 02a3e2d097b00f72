package dev.coracle.internal.foundation.settings;

import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * Detects builder settings that the application has set but the key-value store overrides. It records each call that
 * sets one of those settings. The store makes exactly one such call per setting, so a second call must have come from
 * the application.
 */
public record OverriddenBuilderSettingsTracker(List<String> calls) {
    public static final OverriddenBuilderSettingsTracker NONE = new OverriddenBuilderSettingsTracker(List.of());

    /** Returns a copy of this tracker that records one more call of the builder method for the given setting. */
    public OverriddenBuilderSettingsTracker with(String setting) {
        return new OverriddenBuilderSettingsTracker(
                Stream.concat(calls.stream(), Stream.of(setting)).toList());
    }

    /** Returns a warning for each application setting that the store has overridden. */
    public List<String> warnings() {
        return calls.stream()
                .distinct()
                .filter(setting -> Collections.frequency(calls, setting) > 1)
                .map(setting -> setting + " has no effect: the store sets it itself")
                .toList();
    }
}
