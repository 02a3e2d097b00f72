package dev.coracle.internal.hosts.root;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.requests.command.CommandSender;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Proposes a host's group declarations until the cluster's catalogue of groups has accepted or refused them. A
 * declaration is proposed only once a majority of the hosts has its group type, so that trying a new release on one
 * host creates no groups. Runs on the root group's worker thread.
 */
final class GroupDeclarationProposer {
    /**
     * The maximum backoff, in election timeouts, between checks of which group types the other hosts have. A long
     * backoff does not delay the creation of a group. If a starting host gives a type the support of a majority, that
     * host proposes the declaration itself.
     */
    private static final int MAX_PAUSE = 8;

    private final GroupCatalogueCommand.Declare command;
    private final CommandSender<GroupCatalogueCommand, String> commands;
    private final GroupCreationPlanner creationPlanner;
    private final World.Worker worker;
    private final MemberTiming timing;
    private final CompletableFuture<String> outcome = new CompletableFuture<>();

    /**
     * Completes when every declared group that does not exist yet is blocked. A group is blocked if it needs more hosts
     * in the cluster, or more hosts that know its group type.
     */
    private final CompletableFuture<VoidResult> blocked = new CompletableFuture<>();

    private GroupCatalogueState state = GroupCatalogueState.EMPTY;

    /** Whether the other hosts are being queried, or a proposal is in flight. */
    private boolean busy;

    /**
     * Counts the attempts to propose the declarations. A scheduled retry is dropped if another attempt has started in
     * the meantime.
     */
    private long round;

    private int pause = 1;
    private volatile String reason = "the root group has not answered yet";

    /** Maps each group type that too few hosts support to the IDs of the hosts that are known to lack it. */
    private volatile Map<String, List<Long>> lacking = Map.of();

    GroupDeclarationProposer(
            GroupCatalogueCommand.Declare command,
            CommandSender<GroupCatalogueCommand, String> commands,
            GroupCreationPlanner creationPlanner,
            World.Worker worker,
            MemberTiming timing) {
        this.command = command;
        this.commands = commands;
        this.creationPlanner = creationPlanner;
        this.worker = worker;
        this.timing = timing;
    }

    CompletableFuture<String> outcome() {
        return outcome;
    }

    CompletableFuture<VoidResult> blocked() {
        return blocked;
    }

    boolean othersLack(String type) {
        return lacking.containsKey(type);
    }

    List<String> warnings() {
        if (outcome.isDone()) {
            return List.of();
        }
        List<String> waits = lacking.entrySet().stream()
                .map(each -> "its groups of the type \"" + each.getKey()
                        + "\" are created once a majority of the hosts has that" + " type; it is missing on "
                        + each.getValue().stream().map(MemberIds::hostNameOf).collect(Collectors.joining(", ")))
                .toList();
        return waits.isEmpty() ? List.of("not all declared groups exist yet: " + reason) : waits;
    }

    void onState(GroupCatalogueState current) {
        state = current;
        for (GroupDeclaration declared : command.declarations()) {
            String conflict = state.conflict(declared);
            if (conflict != null) {
                outcome.complete(conflict);
            }
        }
        if (missing().isEmpty()) {
            outcome.complete(GroupCatalogue.ACCEPTED);
        }
        beginRound();
    }

    private List<GroupDeclaration> missing() {
        return command.declarations().stream()
                .filter(declared -> state.awaitsDeclaration(declared.name()))
                .toList();
    }

    private void beginRound() {
        if (!busy && !outcome.isDone() && !state.hosts().isEmpty()) {
            busy = true;
            round++;
            GroupCatalogueState asked = state;
            creationPlanner.draft(
                    asked,
                    new GroupCatalogueCommand.Declare(missing(), command.seed()),
                    draft -> onDraft(asked, draft));
        }
    }

    private void onDraft(GroupCatalogueState asked, GroupCreationPlanner.Draft draft) {
        if (outcome.isDone() || !asked.hosts().equals(state.hosts()) || asked.nextGroup() != state.nextGroup()) {
            busy = false;
            beginRound();
            return;
        }
        lacking = draft.lacking();
        GroupCatalogueCommand possible = draft.command();
        if (possible != null) {
            commands.proposeOwn(
                    possible,
                    ReplyCallbackFactory.of(
                            result -> worker.execute(() -> onResult(result)),
                            failure -> worker.execute(() -> retry(failure.text()))));
        } else if (draft.lacking().isEmpty() && !draft.needsHosts()) {
            retry(draft.reason());
        } else {
            reason = draft.reason();
            blocked.complete(VoidResult.DONE);
            endRound(pause);
            pause = Math.min(MAX_PAUSE, 2 * pause);
        }
    }

    private void onResult(String result) {
        if (!GroupCatalogue.ACCEPTED.equals(result)) {
            outcome.complete(result);
        }
        boolean reserved = missing().stream()
                .anyMatch(
                        declared -> !state.deletions().awaited(declared.name()).isEmpty());
        retry(reserved ? "a deleted group still has one of the names" : "this host is catching up with the root group");
    }

    private void retry(String why) {
        reason = why;
        endRound(1);
    }

    private void endRound(int electionTimeouts) {
        busy = false;
        long ended = round;
        worker.schedule(
                () -> {
                    if (round == ended) {
                        beginRound();
                    }
                },
                electionTimeouts * timing.electionNanos());
    }
}
