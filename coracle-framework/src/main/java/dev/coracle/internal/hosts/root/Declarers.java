package dev.coracle.internal.hosts.root;

import dev.coracle.internal.catalogue.Catalogue;
import dev.coracle.internal.catalogue.CatalogueCommand;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.Declaration;
import dev.coracle.internal.command.CommandSender;
import dev.coracle.internal.member.MemberResources;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Creates the groups that a host declares, with one {@link Declarer} for those on every host and one for the others. Thread-safe. */
public final class Declarers {
    private final CommandSender<CatalogueCommand, String> commands;
    private final TypeSurvey types;
    private final AssignmentDrafter assignments;
    private final MemberResources resources;

    /** Tells apart the cluster ids of the groups of different clusters. */
    private final long seed;

    private final List<Declarer> declarers = new CopyOnWriteArrayList<>();

    /** Null during the replay. Used only by the root group's worker. */
    private @Nullable CatalogueState state;

    Declarers(
            CommandSender<CatalogueCommand, String> commands,
            TypeSurvey types,
            AssignmentDrafter assignments,
            MemberResources resources,
            long seed) {
        this.commands = commands;
        this.types = types;
        this.assignments = assignments;
        this.resources = resources;
        this.seed = seed;
    }

    /**
     * Creates the declared groups that do not exist. If all exist, this needs no other host.
     *
     * @return a future that completes with {@link Catalogue#ACCEPTED} once the host has seen them all, or with the reason why they
     *     are refused. It fails only if the root group stops
     */
    public CompletableFuture<String> declare(List<Declaration> declarations) {
        Map<Boolean, List<Declaration>> assigned = declarations.stream()
                .collect(Collectors.partitioningBy(declared ->
                        assignments.replicas().containsKey(declared.traits().type())));
        CompletableFuture<String> onEveryHost = declare(assigned.getOrDefault(false, List.of()), types);
        List<Declaration> others = assigned.getOrDefault(true, List.of());
        return others.isEmpty()
                ? onEveryHost
                : onEveryHost.thenCombine(
                        declare(others, assignments),
                        (first, second) -> first.equals(Catalogue.ACCEPTED) ? second : first);
    }

    private CompletableFuture<String> declare(List<Declaration> declarations, Drafter drafter) {
        Declarer declarer = new Declarer(
                new CatalogueCommand.Declare(declarations, seed),
                commands,
                drafter,
                resources.worker,
                resources.timing);
        declarers.add(declarer);
        resources.worker.execute(() -> {
            if (state != null) {
                declarer.onState(state);
            }
        });
        var unused = resources
                .lifecycle
                .stopped()
                .thenAccept(reason -> declarer.outcome()
                        .completeExceptionally(new IllegalStateException("the host has stopped: " + reason.text())));
        return declarer.outcome().whenComplete((result, failure) -> declarers.remove(declarer));
    }

    /** Completes when a declaration so far waits for other hosts to get its types. */
    public CompletableFuture<?> blocked() {
        return CompletableFuture.anyOf(declarers.stream().map(Declarer::blocked).toArray(CompletableFuture<?>[]::new));
    }

    /** Whether declared groups of a type wait until more hosts have that type. */
    public boolean othersLack(String type) {
        return declarers.stream().anyMatch(declarer -> declarer.othersLack(type));
    }

    /** Called with each state that the host has acted on. */
    void onState(CatalogueState current) {
        state = current;
        declarers.forEach(declarer -> declarer.onState(current));
    }

    /** Why declared groups do not exist yet. */
    List<String> warnings() {
        return declarers.stream()
                .flatMap(declarer -> declarer.warnings().stream())
                .toList();
    }
}
