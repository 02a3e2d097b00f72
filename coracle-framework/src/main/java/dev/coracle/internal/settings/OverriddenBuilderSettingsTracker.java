package dev.coracle.internal.settings;

import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * Records which builder settings have been set, among those that the key-value store overrides. The store sets each of
 * these once, after the application has configured the builder. A setting that is recorded twice was therefore also set
 * by the application, whose value has no effect.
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
