package dev.coracle.internal.hosts.admin;

import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.hosts.catalogue.ImmutableGroupProperties;
import dev.coracle.internal.hosts.planner.HostZonesAndCapacities;
import dev.coracle.internal.hosts.replicas.GroupTypeRegistry;

/**
 * The precondition checks for creating or restoring a group. A failed check throws an {@link IllegalArgumentException}
 * with the reason.
 */
final class NewGroupPreconditions {
    private NewGroupPreconditions() {}

    static ImmutableGroupProperties traitsOf(String type, GroupTypeRegistry types) {
        ImmutableGroupProperties traits = types.traitsOf(GroupNames.require("type", type));
        if (traits == null) {
            throw new IllegalArgumentException("type: \"" + type + "\" is not among the host's types, which are "
                    + types.replicas().keySet() + ". Register it with RaftHostBuilder.type");
        }
        return traits;
    }

    /**
     * Checks that a new group does not conflict with a group of the same name in the cluster's catalogue of groups or
     * in any host's declarations. The type and the number of shards must be equal. Declarations matter because a host
     * stops if an existing group contradicts one of its declarations.
     */
    static void requireAgreement(GroupDeclaration wanted, GroupCatalogueState state, HostZonesAndCapacities answers) {
        String conflict = state.conflict(wanted);
        if (conflict != null) {
            throw new IllegalArgumentException("\"" + wanted.name()
                    + "\" exists with another type or number of shards; use another name, or delete it first");
        }
        answers.declarers(wanted.name()).forEach((host, declared) -> {
            if (declared.shards() != wanted.shards() || declared.traits().conflict(wanted.traits()) != null) {
                throw new IllegalArgumentException(MemberIds.hostNameOf(host) + " declares \"" + wanted.name()
                        + "\" with another type or number of shards; use another name");
            }
        });
    }

    static void requireRoom(GroupCatalogueState state, long added) {
        String refusal = state.lackOfRoom(added);
        if (refusal != null) {
            throw new IllegalArgumentException(refusal);
        }
    }

    static String notFree(String name, GroupCatalogueState state) {
        return "a deleted group named \"" + name + "\" may still run on the hosts "
                + state.deletions().awaited(name)
                + "; start them, run `cluster remove ID --lost` for each, or use another name";
    }
}
