package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.settings.TypeSettings;
import java.util.function.Supplier;

/**
 * How this host runs a group of a type that it knows.
 *
 * @param replicas creates the settings for each start, with a new machine; it runs the application's code
 */
public record GroupPlan(TypeSettings<?, ?, ?> type, Supplier<Settings<?, ?, ?>> replicas) {}
