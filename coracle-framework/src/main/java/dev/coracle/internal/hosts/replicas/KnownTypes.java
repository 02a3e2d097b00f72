package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.catalogue.GroupTraits;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The types and the declarations of a host's builder. */
public interface KnownTypes {
    /** The plans of the declared groups, by their names. */
    Map<String, GroupPlan> plans();

    /** Plans a group that this host does not declare; null if it lacks the type. Called on the root group's worker. */
    @Nullable
    GroupPlan planFor(GroupRow row);

    /** Null if this host lacks the type. */
    @Nullable
    GroupTraits traitsOf(String type);

    /** The number of replicas of each type, by its name; 0 for one on every host. */
    Map<String, Integer> replicas();

    /** Whether a type was registered for groups that are created at run time. */
    boolean isRegistered(String type);

    /** Whether the commands of any type have effects. */
    boolean hasEffects();
}
