package dev.coracle.internal.hosts.client;

import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.records.ClientSchema;
import dev.coracle.internal.hosts.catalogue.ImmutableGroupProperties;
import org.jspecify.annotations.Nullable;

/**
 * The properties that a client expects a hosted group to have.
 *
 * @param kind the kind of application that the group must run, such as the key-value store
 * @param set the name of the shard set to which the group must belong, or an empty string if there is none
 * @param shards the number of shards in that set, or 0 if unknown
 */
public record ExpectedGroupDescriptor(
        String name, String type, String kind, String set, int shards, ClientSchema schema) {
    /** Returns a description of how the located group differs from the expected one, or null if it matches. */
    @Nullable
    String conflict(GroupLocations.Location location) {
        ImmutableGroupProperties traits = location.metadata().traits();
        if (!traits.type().equals(type)) {
            return "has the type \"" + traits.type() + "\", but this client asks for \"" + type
                    + "\". Use the hosts' GroupType";
        }
        if (!ApplicationKindCompatibility.match(traits.kind(), kind)) {
            return "runs " + ApplicationKindCompatibility.describe(traits.kind()) + ", but this client expects "
                    + ApplicationKindCompatibility.describe(kind) + ". Use the hosts' GroupType";
        }
        return shards == 0 || shards == location.shards()
                ? null
                : "is now one of " + location.shards() + " shards, not of " + shards + ". Open a new client";
    }

    /**
     * Returns the error message that says that a host runs no replica of the group. It is used when the host does not
     * recognize the group's cluster ID.
     */
    String noReplicaAt(String address) {
        return address + " runs no replica of \"" + name + "\": the host lacks the type \"" + type
                + "\", its replica is starting or has stopped, or it belongs to another cluster."
                + " HostClient.status shows the cause";
    }

    String absence() {
        return set.isEmpty()
                ? "there is no group \"" + name
                        + "\". Correct the name, which for a shard ends with its number, as in carts/0, or declare it with RaftHostBuilder.group, or create it"
                : "there are no shards \"" + set + "\". Correct the name, or declare them with RaftHostBuilder.shards";
    }
}
