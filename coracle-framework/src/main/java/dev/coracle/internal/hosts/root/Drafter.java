package dev.coracle.internal.hosts.root;

import dev.coracle.internal.catalogue.CatalogueCommand;
import dev.coracle.internal.catalogue.CatalogueState;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Asks the hosts which declared groups can be created now. Confined to the root group's worker. */
interface Drafter {
    /**
     * The outcome of one round.
     *
     * @param command creates the groups that are possible; null if none is
     * @param lacking the types that too few hosts have, each with the hosts that have said so
     * @param reason why there is no command, unless types are lacking
     * @param needsHosts whether the groups do not fit on the present hosts
     */
    record Draft(
            @Nullable CatalogueCommand command, Map<String, List<Long>> lacking, String reason, boolean needsHosts) {}

    /** Calls {@code next} on the worker. */
    void draft(CatalogueState state, CatalogueCommand.Declare missing, Consumer<Draft> next);
}
