package dev.coracle.internal.hosts.root;

import dev.coracle.internal.catalogue.CatalogueCommand;
import dev.coracle.internal.catalogue.CatalogueState;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Asks the hosts which group types and capacity they have, and builds the command that creates those declared groups
 * that can be created now. Used only on the root group's worker.
 */
interface GroupCreationPlanner {
    /**
     * The outcome of one attempt to plan the creation of the declared groups.
     *
     * @param command the command that creates the groups that can be created now, or null if there are none
     * @param lacking the types that too few hosts have, each with the hosts that are known to lack it
     * @param reason why there is no command, if the cause is not a missing type
     * @param needsHosts whether the groups do not fit on the current hosts
     */
    record Draft(
            @Nullable CatalogueCommand command, Map<String, List<Long>> lacking, String reason, boolean needsHosts) {}

    /** Drafts a command for the missing groups, and passes it to {@code next} on the worker. */
    void draft(CatalogueState state, CatalogueCommand.Declare missing, Consumer<Draft> next);
}
