package dev.coracle.internal.settings;

import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * Records the builder calls for settings that the store overrides. The store sets each of them once, after the
 * application, so a setting that appears twice was also set by the application, to no effect.
 */
public record StoreOverrides(List<String> calls) {
    public static final StoreOverrides NONE = new StoreOverrides(List.of());

    /** Returns a copy that also records a call for the given setting. */
    public StoreOverrides with(String setting) {
        return new StoreOverrides(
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
