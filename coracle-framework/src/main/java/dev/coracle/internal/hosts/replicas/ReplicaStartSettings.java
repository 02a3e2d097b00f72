package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.settings.GroupTypeSettings;
import dev.coracle.internal.settings.MemberConfiguration;
import java.util.function.Supplier;

/**
 * The group type and settings with which this host starts replicas of one group.
 *
 * @param replicas creates the settings and a new state machine for each start; it runs application code
 */
public record ReplicaStartSettings(GroupTypeSettings<?, ?, ?> type, Supplier<MemberConfiguration<?, ?, ?>> replicas) {}
