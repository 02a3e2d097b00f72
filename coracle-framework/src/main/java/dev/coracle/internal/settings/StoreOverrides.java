package dev.coracle.internal.settings;

import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * A builder's calls of the settings that a store sets itself. The store does so once, after the application, so a setting that was
 * given twice has lost the application's value.
 */
public record StoreOverrides(List<String> calls) {
    public static final StoreOverrides NONE = new StoreOverrides(List.of());

    /** Adds a call. */
    public StoreOverrides with(String setting) {
        return new StoreOverrides(
                Stream.concat(calls.stream(), Stream.of(setting)).toList());
    }

    /** The warnings for a store's member or client. */
    public List<String> warnings() {
        return calls.stream()
                .distinct()
                .filter(setting -> Collections.frequency(calls, setting) > 1)
                .map(setting -> setting + " has no effect: the store sets it itself")
                .toList();
    }
}
