package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ImmutableGroupProperties;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The group types and group declarations that were configured on a host's builder. */
public interface GroupTypeRegistry {
    /** Returns the settings for starting each declared group's replica, by group name. */
    Map<String, ReplicaStartSettings> plans();

    /**
     * Returns the settings for starting a replica of a group that is not listed in this host's configuration. Returns
     * null if the group's type is not configured either. Called on the root group's worker thread.
     */
    @Nullable
    ReplicaStartSettings planFor(GroupMetadata group);

    /**
     * Returns the unchangeable properties of the named group type, or null if the type is not configured on this host.
     */
    @Nullable
    ImmutableGroupProperties traitsOf(String type);

    /** Returns the replica count of each type, by type name; 0 means a replica on every host. */
    Map<String, Integer> replicas();

    /** Returns whether a type was registered for groups that are created at run time. */
    boolean isRegistered(String type);

    /** Returns whether any group type can produce effects, which are outgoing events, messages and timers. */
    boolean hasEffects();
}
