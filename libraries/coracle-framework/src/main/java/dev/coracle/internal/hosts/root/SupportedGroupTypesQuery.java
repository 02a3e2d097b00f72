package dev.coracle.internal.hosts.root;

import dev.coracle.GroupStatus;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.hosts.status.HostStatusRpc;
import dev.coracle.internal.requests.local.GroupAddressBook;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Asks the root group's voting hosts which group types they support. Each of these hosts is an initial member of a new
 * group. The new group can therefore elect a leader only if a majority of these hosts supports the group's type.
 */
public final class SupportedGroupTypesQuery implements GroupCreationPlanner {
    /**
     * The prefix of the error message that a host reports when a group's type is not registered on it. The text must
     * not change, because older hosts report this error in no other way.
     */
    public static final String MISSING_TYPE = "this host has no type";

    /**
     * The voters' responses to the question of which group types they have.
     *
     * @param types the types of each voter that responded, by host ID
     */
    private record Answers(List<Long> voters, Map<Long, Set<String>> types) {
        boolean majorityHas(String type) {
            return types.values().stream().filter(known -> known.contains(type)).count() > voters.size() / 2;
        }

        /** Returns the voters that have responded and do not support the given group type. */
        List<Long> lacking(String type) {
            return voters.stream()
                    .filter(voter -> !types.getOrDefault(voter, Set.of(type)).contains(type))
                    .toList();
        }
    }

    private final long host;
    private final GroupAddressBook contacts;
    private final Caller caller;
    private final World.Worker worker;
    private final Duration timeout;

    SupportedGroupTypesQuery(
            long host, GroupAddressBook contacts, Caller caller, World.Worker worker, MemberTiming timing) {
        this.host = host;
        this.contacts = contacts;
        this.caller = caller;
        this.worker = worker;
        timeout = Duration.ofNanos(timing.requestNanos());
    }

    @Override
    public void draft(GroupCatalogueState state, GroupCatalogueCommand.Declare missing, Consumer<Draft> next) {
        Set<String> types = missing.declarations().stream()
                .map(declared -> declared.traits().type())
                .collect(Collectors.toSet());
        var unused = ask(state.hosts(), types).thenAccept(answers -> next.accept(draft(missing, answers)));
    }

    private static Draft draft(GroupCatalogueCommand.Declare missing, Answers answers) {
        List<GroupDeclaration> possible = new ArrayList<>();
        Map<String, List<Long>> lacking = new TreeMap<>();
        for (GroupDeclaration declared : missing.declarations()) {
            String type = declared.traits().type();
            if (answers.majorityHas(type)) {
                possible.add(declared);
            } else if (!answers.lacking(type).isEmpty()) {
                lacking.put(type, answers.lacking(type));
            }
        }
        return new Draft(
                possible.isEmpty() ? null : new GroupCatalogueCommand.Declare(possible, missing.seed()),
                lacking,
                "too few hosts answer",
                false);
    }

    /**
     * Asks the voters which group types they support. The future completes when each wanted type is supported by a
     * majority, or when every call has succeeded or failed. This method is called on the worker thread, and the future
     * completes on that thread.
     *
     * @param wanted the group types to look for, all of which this host supports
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
        return HostStatusRpc.ask(caller, 0, voter, contacts.addressOrEmpty(voter), timeout)
                .thenApply(reply -> reply.status().groups().stream()
                        .filter(group -> provesType(group))
                        .map(GroupStatus::type)
                        .collect(Collectors.toSet()));
    }

    /**
     * Returns whether a host's status report for a group proves that the host supports the group's type. The report
     * alone is no proof, because hosts also report groups whose type they lack. A report without a cluster ID is proof,
     * however: that group has not been created yet, so the host must have declared it.
     */
    private static boolean provesType(GroupStatus group) {
        return group.clusterId() == 0
                || (group.state() != GroupStatus.State.STARTING
                        && !group.problem().orElse("").contains(MISSING_TYPE));
    }
}
