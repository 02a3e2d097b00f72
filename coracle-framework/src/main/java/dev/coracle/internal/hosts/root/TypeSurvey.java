package dev.coracle.internal.hosts.root;

import dev.coracle.Caller;
import dev.coracle.GroupStatus;
import dev.coracle.World;
import dev.coracle.internal.catalogue.CatalogueCommand;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.Declaration;
import dev.coracle.internal.local.GroupContacts;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.status.HostStatusCall;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Asks the voters of the root group which types they have. The first members of a new group are all those voters, and it never
 * elects a leader unless a majority of them can run it.
 */
public final class TypeSurvey implements Drafter {
    /** Begins the reason why a replica does not start. NB: released hosts say that they lack a type only by these words. */
    public static final String MISSING_TYPE = "this host has no type";

    /**
     * The answers to one round.
     *
     * @param types those of each voter that has answered, by its id
     */
    private record Answers(List<Long> voters, Map<Long, Set<String>> types) {
        boolean majorityHas(String type) {
            return types.values().stream().filter(known -> known.contains(type)).count() > voters.size() / 2;
        }

        /** The voters that have answered without the type. */
        List<Long> lacking(String type) {
            return voters.stream()
                    .filter(voter -> !types.getOrDefault(voter, Set.of(type)).contains(type))
                    .toList();
        }
    }

    private final long host;
    private final GroupContacts contacts;
    private final Caller caller;
    private final World.Worker worker;
    private final Duration timeout;

    TypeSurvey(long host, GroupContacts contacts, Caller caller, World.Worker worker, Timing timing) {
        this.host = host;
        this.contacts = contacts;
        this.caller = caller;
        this.worker = worker;
        timeout = Duration.ofNanos(timing.requestNanos());
    }

    @Override
    public void draft(CatalogueState state, CatalogueCommand.Declare missing, Consumer<Draft> next) {
        Set<String> types = missing.declarations().stream()
                .map(declared -> declared.traits().type())
                .collect(Collectors.toSet());
        var unused = ask(state.hosts(), types).thenAccept(answers -> next.accept(draft(missing, answers)));
    }

    private static Draft draft(CatalogueCommand.Declare missing, Answers answers) {
        List<Declaration> possible = new ArrayList<>();
        Map<String, List<Long>> lacking = new TreeMap<>();
        for (Declaration declared : missing.declarations()) {
            String type = declared.traits().type();
            if (answers.majorityHas(type)) {
                possible.add(declared);
            } else if (!answers.lacking(type).isEmpty()) {
                lacking.put(type, answers.lacking(type));
            }
        }
        return new Draft(
                possible.isEmpty() ? null : new CatalogueCommand.Declare(possible, missing.seed()),
                lacking,
                "too few hosts answer",
                false);
    }

    /**
     * Completes on the worker when a majority has all the types, or all voters have answered or failed. Called on the worker.
     *
     * @param wanted types that this host has
     */
    private CompletableFuture<Answers> ask(List<Long> voters, Set<String> wanted) {
        CompletableFuture<Answers> result = new CompletableFuture<>();
        Map<Long, Set<String>> types = new HashMap<>();
        Set<Long> pending = new HashSet<>(voters);
        for (long voter : voters) {
            CompletableFuture<Set<String>> answer =
                    voter == host ? CompletableFuture.completedFuture(wanted) : typesOf(voter);
            var unused = answer.whenComplete((known, failure) -> worker.execute(() -> {
                pending.remove(voter);
                if (failure == null) {
                    types.put(voter, known);
                }
                Answers answers = new Answers(voters, Map.copyOf(types));
                if (pending.isEmpty() || wanted.stream().allMatch(answers::majorityHas)) {
                    result.complete(answers);
                }
            }));
        }
        return result;
    }

    private CompletableFuture<Set<String>> typesOf(long voter) {
        return HostStatusCall.ask(caller, 0, voter, Objects.requireNonNullElse(contacts.addressOf(voter), ""), timeout)
                .thenApply(reply -> reply.status().groups().stream()
                        .filter(group -> provesType(group))
                        .map(GroupStatus::type)
                        .collect(Collectors.toSet()));
    }

    /** A host lists the groups that it declares, and those that exist. A group has no cluster id until it exists. */
    private static boolean provesType(GroupStatus group) {
        return group.clusterId() == 0
                || (group.state() != GroupStatus.State.STARTING
                        && !group.problem().orElse("").contains(MISSING_TYPE));
    }
}
