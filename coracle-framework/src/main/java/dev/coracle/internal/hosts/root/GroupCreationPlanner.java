package dev.coracle.internal.hosts.root;

import dev.coracle.internal.catalogue.CatalogueCommand;
import dev.coracle.internal.catalogue.CatalogueState;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Surveys the hosts, and drafts the command that creates those declared groups that can be created now. Used only on
 * the root group's worker.
 */
interface GroupCreationPlanner {
    /**
     * The result of one survey.
     *
     * @param command the command that creates the possible groups, or null if none is possible
     * @param lacking the types that too few hosts have, each with the hosts that are known to lack it
     * @param reason why there is no command, if the cause is not a missing type
     * @param needsHosts whether the groups do not fit on the current hosts
     */
    record Draft(
            @Nullable CatalogueCommand command, Map<String, List<Long>> lacking, String reason, boolean needsHosts) {}

    /** Drafts a command for the missing groups, and passes it to {@code next} on the worker. */
    void draft(CatalogueState state, CatalogueCommand.Declare missing, Consumer<Draft> next);
}
