package dev.coracle.internal.hosts.root;

import dev.coracle.internal.assembly.member.MemberResources;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.requests.command.CommandSender;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Creates the groups that the application declares on a host. It uses one {@link GroupDeclarationProposer} for groups
 * that run on every host, and another for groups with a fixed number of replicas. Thread-safe.
 */
public final class DeclaredGroupCreator {
    private final CommandSender<GroupCatalogueCommand, String> commands;
    private final SupportedGroupTypesQuery types;
    private final InitialReplicaPlacementPlanner assignments;
    private final MemberResources resources;

    /**
     * The random seed from which the cluster IDs of new groups are derived. It ensures that groups in different
     * clusters get different IDs.
     */
    private final long seed;

    private final List<GroupDeclarationProposer> declarers = new CopyOnWriteArrayList<>();

    /**
     * The latest state of the group catalogue, or null during log replay. Used only on the root group's worker thread.
     */
    private @Nullable GroupCatalogueState state;

    DeclaredGroupCreator(
            CommandSender<GroupCatalogueCommand, String> commands,
            SupportedGroupTypesQuery types,
            InitialReplicaPlacementPlanner assignments,
            MemberResources resources,
            long seed) {
        this.commands = commands;
        this.types = types;
        this.assignments = assignments;
        this.resources = resources;
        this.seed = seed;
    }

    /**
     * Creates those of the declared groups that do not exist yet. If all of the groups already exist, no other host is
     * contacted.
     *
     * @return a future that completes with {@link GroupCatalogue#ACCEPTED} once all of the groups are in this host's
     *     catalogue. If the declarations are refused, it completes with the reason. It fails only if the root group
     *     stops
     */
    public CompletableFuture<String> declare(List<GroupDeclaration> declarations) {
        Map<Boolean, List<GroupDeclaration>> assigned = declarations.stream()
                .collect(Collectors.partitioningBy(declared ->
                        assignments.replicas().containsKey(declared.traits().type())));
        CompletableFuture<String> onEveryHost = declare(assigned.getOrDefault(false, List.of()), types);
        List<GroupDeclaration> others = assigned.getOrDefault(true, List.of());
        return others.isEmpty()
                ? onEveryHost
                : onEveryHost.thenCombine(
                        declare(others, assignments),
                        (first, second) -> first.equals(GroupCatalogue.ACCEPTED) ? second : first);
    }

    private CompletableFuture<String> declare(
            List<GroupDeclaration> declarations, GroupCreationPlanner creationPlanner) {
        GroupDeclarationProposer declarer = new GroupDeclarationProposer(
                new GroupCatalogueCommand.Declare(declarations, seed),
                commands,
                creationPlanner,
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

    /** Returns a future that completes as soon as the creation of any declared group has to wait for other hosts. */
    public CompletableFuture<?> blocked() {
        return CompletableFuture.anyOf(
                declarers.stream().map(GroupDeclarationProposer::blocked).toArray(CompletableFuture<?>[]::new));
    }

    /**
     * Returns whether declared groups of the given type cannot be created yet, because too few hosts support that type.
     */
    public boolean othersLack(String type) {
        return declarers.stream().anyMatch(declarer -> declarer.othersLack(type));
    }

    /**
     * Notifies the pending group declarations of a new state of the catalogue of groups. Called after the host has
     * itself processed that state.
     */
    void onState(GroupCatalogueState current) {
        state = current;
        declarers.forEach(declarer -> declarer.onState(current));
    }

    /** Returns warnings that explain why declared groups do not exist yet. */
    List<String> warnings() {
        return declarers.stream()
                .flatMap(declarer -> declarer.warnings().stream())
                .toList();
    }
}
