package dev.coracle.server;

import dev.coracle.commands.internal.OptionsFromEnvironment;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.Page;
import dev.coracle.server.internal.entities.EntityPrinter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code entities list} command. */
@Command(
        name = "list",
        description = "Lists the keys of the entities in order.",
        preprocessor = OptionsFromEnvironment.class)
final class EntitiesListCommand extends EntitiesCommand.Report {
    @Option(names = "--after", paramLabel = "KEY", description = "Continues the list after this key.")
    private String after = "";

    @Option(
            names = "--limit",
            paramLabel = "N",
            description = "The maximum number of keys, up to 10000 (default: 100).")
    private int limit = 100;

    @Override
    void print(EntityAdmin admin, EntityPrinter printer) throws IOException {
        Page<String, Integer> page = admin.keys(after, limit).join();
        List<String> keys = new ArrayList<>(page.keys());
        // Keep fetching: a page has fewer keys than requested if entity states are large.
        while (page.hasMore() && keys.size() < limit) {
            page = admin.keys(page.next().orElseThrow(), limit - keys.size()).join();
            keys.addAll(page.keys());
        }
        printer.printKeys(keys, page.hasMore());
        if (page.hasMore() && !printer.isJson()) {
            note("there are more keys; give the last key to --after");
        }
    }
}
