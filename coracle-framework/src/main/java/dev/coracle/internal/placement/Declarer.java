package dev.coracle.internal.placement;

import dev.coracle.World;
import dev.coracle.internal.catalogue.Catalogue;
import dev.coracle.internal.catalogue.CatalogueCommand;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.Declaration;
import dev.coracle.internal.command.CommandSender;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.settings.Timing;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Proposes a host's declarations until its catalogue has them, or contradicts them. Runs on the root group's worker. */
final class Declarer {
    private final CatalogueCommand.Declare command;
    private final CommandSender<CatalogueCommand, String> commands;
    private final World.Worker worker;
    private final Timing timing;
    private final CompletableFuture<String> outcome = new CompletableFuture<>();

    private boolean proposing;
    private volatile String reason = "the root group has not answered yet";

    Declarer(
            CatalogueCommand.Declare command,
            CommandSender<CatalogueCommand, String> commands,
            World.Worker worker,
            Timing timing) {
        this.command = command;
        this.commands = commands;
        this.worker = worker;
        this.timing = timing;
    }

    CompletableFuture<String> outcome() {
        return outcome;
    }

    List<String> warnings() {
        return outcome.isDone() ? List.of() : List.of("not all declared groups exist yet: " + reason);
    }

    void onState(CatalogueState state) {
        for (Declaration declared : command.declarations()) {
            String conflict = state.conflict(declared);
            if (conflict != null) {
                outcome.complete(conflict);
            }
        }
        if (command.declarations().stream().map(Declaration::name).allMatch(state::has)) {
            outcome.complete(Catalogue.ACCEPTED);
        } else if (!proposing) {
            proposing = true;
            propose();
        }
    }

    private void propose() {
        if (!outcome.isDone()) {
            var unused = commands.propose(command, commands.timeout()).whenComplete(this::onResult);
        }
    }

    private void onResult(@Nullable String result, @Nullable Throwable error) {
        if (error != null) {
            reason = Calls.text(error);
            worker.schedule(this::propose, timing.electionNanos());
        } else if (Catalogue.ACCEPTED.equals(result)) {
            reason = "this host is catching up with the root group";
        } else {
            outcome.complete(result);
        }
    }
}
