package dev.coracle.internal.hosts.admin;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.hosts.catalogue.DesiredGroupHosts;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.planner.HostZonesAndCapacities;
import dev.coracle.internal.hosts.planner.PlacementPlanner;
import dev.coracle.internal.hosts.replicas.GroupTypeRegistry;
import dev.coracle.internal.hosts.replicas.LocalReplicaRegistry;
import dev.coracle.internal.hosts.root.GroupCatalogueUpdater;
import dev.coracle.internal.requests.command.AwaitLeaderTask;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Creates groups at run time. Requests that arrive while a creation is in progress are combined into one batch, which
 * queries the hosts once and needs one log entry.
 */
public final class GroupCreator {
    private static final int MAX_WAITING = 2 * GroupCatalogueState.MAX_GROUPS;

    /**
     * A request to create a group. If a deleted group still occupies the name, the request waits for the name until the
     * time {@code patienceNanos}, and then fails. That time is earlier than {@code deadlineNanos}, so that the caller
     * learns the cause instead of getting a timeout.
     */
    private record Request(GroupDeclaration group, long patienceNanos, long deadlineNanos, Reply<VoidResult> reply) {
        /**
         * Returns a copy of this request whose shard count is taken from the hosts' configurations. The count is the
         * highest one that any host declares for the requested name, or 0 if no host declares shards with that name.
         */
        Request asDeclared(HostZonesAndCapacities answers) {
            int shards = answers.declarers(group.name()).values().stream()
                    .mapToInt(GroupDeclaration::shards)
                    .max()
                    .orElse(0);
            return new Request(
                    new GroupDeclaration(group.name(), shards, group.traits(), 0), patienceNanos, deadlineNanos, reply);
        }
    }

    private final GroupCatalogueUpdater updater;
    private final LocalReplicaRegistry replicas;
    private final GroupTypeRegistry types;
    private final RandomGenerator random;
    private final AtomicInteger open = new AtomicInteger();

    /** The next batch of requests to create groups. Used only on the root group's worker thread, like {@link #busy}. */
    private final List<Request> waiting = new ArrayList<>();

    private boolean busy;

    GroupCreator(
            GroupCatalogueUpdater updater,
            LocalReplicaRegistry replicas,
            GroupTypeRegistry types,
            RandomGenerator random) {
        this.updater = updater;
        this.replicas = replicas;
        this.types = types;
        this.random = random;
    }

    /**
     * Creates a group unless it exists. Completes {@code reply} once the group with this name and type is accepting
     * commands.
     */
    public void create(String name, String type, long deadlineNanos, Reply<VoidResult> reply) {
        Reply<VoidResult> counted = updater.bounded(
                deadlineNanos,
                ReplyCallbackFactory.of(
                        done -> {
                            open.decrementAndGet();
                            reply.done(done);
                        },
                        failure -> {
                            open.decrementAndGet();
                            reply.failed(failure);
                        }));
        if (open.incrementAndGet() > MAX_WAITING) {
            counted.failed(ReplyCallbackFactory.failure(
                    Failure.Kind.OVERLOADED, MAX_WAITING + " groups are being created already; wait for them"));
            return;
        }
        try {
            long leftNanos = deadlineNanos - updater.timing().nanoTime();
            GroupDeclaration group = new GroupDeclaration(name, 0, NewGroupPreconditions.traitsOf(type, types), 0);
            Request request =
                    new Request(group, deadlineNanos - leftNanos / 2, deadlineNanos - leftNanos / 20, counted);
            if (updater.state().has(name)) {
                updater.catchUp(
                        updater.timing().nanoTime() + Math.min(updater.timing().electionNanos(), leftNanos / 4),
                        ReplyCallbackFactory.of(current -> submit(request, 0), noMajority -> askExisting(request, 0)));
            } else {
                submit(request, 0);
            }
        } catch (IllegalArgumentException e) {
            counted.failed(ReplyCallbackFactory.refused(String.valueOf(e.getMessage())));
        }
    }

    /**
     * Checks whether the requested group already exists, by contacting the group's leader. This works even if a
     * majority of the hosts is down. If the group's existence cannot be confirmed, queues the request for creation.
     */
    private void askExisting(Request request, int shard) {
        List<GroupMetadata> groups = updater.state().all(request.group.name());
        boolean fits = shard < groups.size() && groups.get(shard).traits().conflict(request.group.traits()) == null;
        LeaderRequestRouter route = fits ? replicas.routeTo(groups.get(shard)) : null;
        if (route == null) {
            submit(request, 0);
            return;
        }
        Reply<VoidResult> reply = ReplyCallbackFactory.of(
                done -> {
                    if (shard + 1 < groups.size()) {
                        updater.schedule(() -> askExisting(request, shard + 1), 0);
                    } else {
                        request.reply.done(done);
                    }
                },
                failure -> submit(request, 0));
        new RetryingRequest<>(route, new AwaitLeaderTask(), request.patienceNanos, reply).begin();
    }

    private void submit(Request request, long delayNanos) {
        updater.schedule(
                () -> {
                    waiting.add(request);
                    beginRound();
                },
                delayNanos);
    }

    private void beginRound() {
        long nowNanos = updater.timing().nanoTime();
        waiting.removeIf(request -> nowNanos - request.deadlineNanos >= 0);
        if (busy || waiting.isEmpty()) {
            return;
        }
        busy = true;
        Round round = new Round(new ArrayList<>(waiting));
        waiting.clear();
        long leftNanos = round.requests.stream()
                .mapToLong(request -> request.deadlineNanos - nowNanos)
                .max()
                .orElseThrow();
        updater.change(
                nowNanos + Math.min(leftNanos, updater.timing().requestNanos()),
                round::decide,
                ReplyCallbackFactory.of(
                        state -> endRound(round, request -> awaitLeader(request, state, 0)),
                        failure -> endRound(round, request -> request.reply.failed(failure))));
    }

    private void endRound(Round round, Consumer<Request> next) {
        updater.schedule(
                () -> {
                    round.requests.forEach(next);
                    busy = false;
                    beginRound();
                },
                0);
    }

    private void awaitLeader(Request request, GroupCatalogueState state, int shard) {
        List<String> names = request.group.groupNames();
        GroupMetadata group = state.group(names.get(shard));
        LeaderRequestRouter route =
                group == null || state.conflict(request.group) != null ? null : replicas.routeTo(group);
        if (route == null) {
            submit(request, updater.timing().tickNanos() / 10);
            return;
        }
        Reply<VoidResult> reply = ReplyCallbackFactory.of(
                done -> {
                    if (shard + 1 < names.size()) {
                        updater.schedule(() -> awaitLeader(request, state, shard + 1), 0);
                    } else {
                        request.reply.done(done);
                    }
                },
                failure -> request.reply.failed(ReplyCallbackFactory.failure(
                        Failure.Kind.UNKNOWN,
                        "the group was recorded, but does not accept commands yet: " + failure.text())));
        new RetryingRequest<>(route, new AwaitLeaderTask(), request.deadlineNanos, reply).begin();
    }

    private final class Round {
        /** The creation requests that are being processed together. Refused requests are removed from the list. */
        final List<Request> requests;

        /**
         * The first unused replica ID (key) when the last create command was proposed. That command is valid only while
         * this ID is unused, so it may still take effect until the ID is taken.
         */
        private long proposedKey;

        Round(List<Request> requests) {
            this.requests = requests;
        }

        @Nullable
        GroupCatalogueCommand decide(GroupCatalogueState state, HostZonesAndCapacities answers) {
            PlacementPlanner planner = new PlacementPlanner(state, answers);
            Map<String, GroupDeclaration> added = new LinkedHashMap<>();
            Map<String, DesiredGroupHosts> layouts = new TreeMap<>();
            int groups = 0;
            requests.replaceAll(request -> request.asDeclared(answers));
            for (Iterator<Request> each = requests.iterator(); each.hasNext(); ) {
                Request request = each.next();
                GroupDeclaration group = request.group;
                try {
                    NewGroupPreconditions.requireAgreement(group, state, answers);
                    if (!state.has(group.name()) && !added.containsKey(group.name()) && isFree(request, state)) {
                        NewGroupPreconditions.requireRoom(
                                state, (long) groups + group.groupNames().size());
                        int count = types.replicas().getOrDefault(group.traits().type(), 0);
                        Map<String, DesiredGroupHosts> placed = new TreeMap<>();
                        group.groupNames()
                                .forEach(name -> placed.put(
                                        name,
                                        planner.placeNow(name, group.traits().type(), count)));
                        added.put(group.name(), group);
                        groups += placed.size();
                        if (count > 0) {
                            layouts.putAll(placed);
                        }
                    }
                } catch (IllegalArgumentException e) {
                    each.remove();
                    String text = String.valueOf(e.getMessage());
                    request.reply.failed(
                            state.nextKey() == proposedKey
                                    ? ReplyCallbackFactory.failure(Failure.Kind.UNKNOWN, text)
                                    : ReplyCallbackFactory.refused(text));
                }
            }
            proposedKey = state.nextKey();
            return added.isEmpty()
                    ? null
                    : new GroupCatalogueCommand.Create(
                            new GroupCatalogueCommand.Declare(List.copyOf(added.values()), random.nextLong()),
                            layouts,
                            state.nextKey());
        }

        private boolean isFree(Request request, GroupCatalogueState state) {
            boolean free = state.deletions().awaited(request.group.name()).isEmpty();
            if (!free && updater.timing().nanoTime() - request.patienceNanos >= 0) {
                throw new IllegalArgumentException(NewGroupPreconditions.notFree(request.group.name(), state));
            }
            return free;
        }
    }
}
