package dev.coracle.internal.hosts.root;

import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Plans the creation of the groups that the application has declared. It asks each host which group types it supports
 * and how much capacity it has. It then builds a command that creates as many of the groups as is currently possible.
 * Used only on the root group's worker thread.
 */
interface GroupCreationPlanner {
    /**
     * The outcome of one attempt to plan the creation of the declared groups.
     *
     * @param command the command that creates the groups that can be created now, or null if there are none
     * @param lacking the group types that too few hosts support, each mapped to the hosts that are known not to support
     *     it
     * @param reason why no group can be created, if the cause is something other than an unsupported type
     * @param needsHosts whether the groups do not fit on the current hosts
     */
    record Draft(
            @Nullable GroupCatalogueCommand command,
            Map<String, List<Long>> lacking,
            String reason,
            boolean needsHosts) {}

    /**
     * Plans the creation of the groups in {@code missing}, which are declared but do not exist yet. Passes the result
     * to {@code next} on the root group's worker thread.
     */
    void draft(GroupCatalogueState state, GroupCatalogueCommand.Declare missing, Consumer<Draft> next);
}
