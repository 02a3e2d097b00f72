package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.foundation.settings.GroupTypeSettings;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import java.util.function.Supplier;

/**
 * The group type and settings with which this host starts its replica of one group.
 *
 * @param replicas a factory that is called at each start of the replica, and returns the settings together with a new
 *     state machine. The factory runs application code
 */
public record ReplicaStartSettings(GroupTypeSettings<?, ?, ?> type, Supplier<MemberConfiguration<?, ?, ?>> replicas) {}
