package dev.coracle.internal.hosts.client;

import dev.coracle.Member;
import dev.coracle.RaftException;
import dev.coracle.RequestObserver;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.future.CallbackDispatcher;
import dev.coracle.internal.foundation.future.RequestPromise;
import dev.coracle.internal.foundation.records.ClientSchema;
import dev.coracle.internal.foundation.settings.GroupTypeSettings;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.management.client.ClientRequestRouteProvider;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.retry.RequestEntryPoint;
import dev.coracle.internal.requests.retry.RequestRetryQueue;
import dev.coracle.internal.requests.retry.RequestTraceFactory;
import dev.coracle.internal.requests.retry.ResultDecoder;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.internal.requests.retry.SerializationWorkQueue;
import dev.coracle.internal.requests.route.RemoteRequestRouter;
import dev.coracle.internal.requests.route.RequestClockAndTimeouts;
import dev.coracle.internal.requests.version.CommandVersionGate;
import dev.coracle.node.transport.ByteBudget;
import dev.coracle.raft.RawNode;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates and caches a client's route to each hosted group. All groups share the client's threads and connections, and
 * its limits on pending bytes and pending calls. Each group may use only part of these limits, so that one group cannot
 * starve the others. Thread-safe.
 */
public final class GroupRouteCache {
    /** The maximum number of pending calls across all groups. A single group may use at most a quarter. */
    private static final long MAX_CALLS = 40_000;

    /** The client-side state for one group: its locator, its route and its pending requests. */
    public static final class Group {
        private final ClientGroupLocator locator;
        private final RemoteRequestRouter route;
        private final PendingRequestTracker requests;
        private final CommandVersionGate gate;

        private Group(
                ClientGroupLocator locator,
                RemoteRequestRouter route,
                PendingRequestTracker requests,
                CommandVersionGate gate) {
            this.locator = locator;
            this.route = route;
            this.requests = requests;
            this.gate = gate;
        }

        public PendingRequestTracker requests() {
            return requests;
        }

        public boolean isDeleted() {
            return locator.isDeleted();
        }

        public CommandVersionGate gate() {
            return gate;
        }

        /**
         * Returns the hosts that have a replica of the group. The list is empty until the client has looked up where
         * the group runs.
         */
        public List<Member> members() {
            return locator.members();
        }
    }

    private record Origin(LeaderRequestRouter route, ClientGroupLocator locator, CallbackDispatcher callbacks)
            implements RequestEntryPoint {
        @Override
        public <T extends @Nullable Object> RequestPromise<T> newPromise() {
            return callbacks.newPromise();
        }

        @Override
        public @Nullable Member leader(long hint) {
            return locator.members().stream()
                    .filter(host -> hint == RawNode.NONE
                            ? host.role() == Member.Role.LEADER
                            : host.id() == MemberIds.hostOf(hint))
                    .findFirst()
                    .orElse(null);
        }

        @Override
        public boolean isHosted() {
            return true;
        }

        @Override
        public @Nullable Throwable failure() {
            return null;
        }
    }

    private final ClientRequestRouteProvider root;
    private final GroupLocationResolver lookups;
    private final RetryAndDeadlineScheduler timer;
    private final Duration timeout;
    private final @Nullable RequestObserver observer;
    private final ByteBudget bytes;
    private final ByteBudget calls = new ByteBudget(MAX_CALLS * RemoteRequestRouter.Limit.CALL_UNITS);

    /** The cached client-side state of each group. The map is its own lock. */
    private final Map<ExpectedGroupDescriptor, Group> groups = new LinkedHashMap<>();

    /**
     * Routes that were evicted from the cache but may still be in use. They are kept so that they can be closed when
     * the client is closed. Guarded by {@link #groups}.
     */
    private final Deque<WeakReference<RemoteRequestRouter>> former = new ArrayDeque<>();

    /**
     * Creates an empty cache.
     *
     * @param root the client's shared request state, which includes the route to the hosts' root group
     */
    public GroupRouteCache(
            ClientRequestRouteProvider root,
            Caller caller,
            World.Worker worker,
            long maxPendingBytes,
            Duration timeout,
            @Nullable RequestObserver observer) {
        this.observer = observer;
        this.root = root;
        lookups = new GroupLocationResolver(root.cluster(), root.peers, caller, worker);
        this.timeout = timeout;
        timer = new RetryAndDeadlineScheduler(worker);
        bytes = new ByteBudget(maxPendingBytes);
    }

    /** Returns the client-side state for a group, which may be a shard. Does not contact any host. */
    public Group group(String name, GroupTypeSettings<?, ?, ?> type, ClientSchema schema) {
        return group(name, type, "", 0, schema);
    }

    /**
     * Returns the tracker through which administrative requests are sent to a group. Such requests contain no
     * application commands, so the caller need not supply the group's type.
     */
    PendingRequestTracker forOperator(GroupMetadata group) {
        ExpectedGroupDescriptor any = new ExpectedGroupDescriptor(
                group.name(), group.traits().type(), ApplicationKindCompatibility.NONE, "", 0, ClientSchema.NONE);
        synchronized (groups) {
            return current(any, 0, RequestTraceFactory.NONE, known -> known.precedes(group)).requests;
        }
    }

    /**
     * Returns the client-side state for a shard, without contacting any host. Requests to the shard are refused unless
     * its shard set has the given size.
     */
    public Group shard(String name, GroupTypeSettings<?, ?, ?> type, String set, int shards, ClientSchema schema) {
        return group(name, type, set, shards, schema);
    }

    /**
     * Asks the hosts for the number of shards in a shard set, and blocks until they respond.
     *
     * @throws RaftException if there is no such shard set of this type, or if no host responds in time
     */
    public int countShards(String set, GroupTypeSettings<?, ?, ?> type) {
        Group first = group(GroupNames.shard(set, 0), type, set, 0, ClientSchema.NONE);
        try {
            first.requests.sendVoid(new LocateGroupTask()).join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RaftException cause ? cause : e;
        }
        return first.locator.shards();
    }

    private Group group(String name, GroupTypeSettings<?, ?, ?> type, String set, int shards, ClientSchema schema) {
        ExpectedGroupDescriptor expected =
                new ExpectedGroupDescriptor(name, type.name(), type.template().kind, set, shards, schema);
        RequestTraceFactory traces = new RequestTraceFactory(type.template().requestObserverOr(observer), name);
        synchronized (groups) {
            return current(expected, type.template().maxEntryBytes, traces, known -> false);
        }
    }

    /**
     * Returns the cached client-side state for a group. If the group was deleted or the cached state is outdated, a new
     * state is created first. Callers that still have the old state continue to address the old group, not a new group
     * with the same name.
     */
    private Group current(
            ExpectedGroupDescriptor expected,
            long maxEntryBytes,
            RequestTraceFactory traces,
            Predicate<ClientGroupLocator> isOutdated) {
        Group known = groups.get(expected);
        if (known == null || known.locator.isDeleted() || isOutdated.test(known.locator)) {
            Optional.ofNullable(known).ifPresent(this::retire);
            known = newGroup(expected, maxEntryBytes, traces);
            groups.put(expected, known);
        }
        return known;
    }

    /**
     * Evicts a group or a shard set from the cache, so that later calls locate it again. The name may now belong to a
     * different group.
     */
    public void forget(String name) {
        synchronized (groups) {
            groups.keySet().stream()
                    .filter(expected -> GroupNames.setOf(expected.name()).equals(name))
                    .toList()
                    .forEach(expected -> retire(Objects.requireNonNull(groups.remove(expected))));
        }
    }

    /**
     * Keeps a weak reference to the route of an evicted group, so that the route can be closed when the client is
     * closed. To bound the number of such references, each call also examines the two oldest, and drops them if their
     * routes have been garbage-collected.
     */
    private void retire(Group group) {
        for (int i = 0; i < 2 && !former.isEmpty(); i++) {
            WeakReference<RemoteRequestRouter> oldest = former.remove();
            if (oldest.get() != null) {
                former.add(oldest);
            }
        }
        former.add(new WeakReference<>(group.route));
    }

    private Group newGroup(ExpectedGroupDescriptor expected, long maxEntryBytes, RequestTraceFactory traces) {
        RequestClockAndTimeouts sender = root.peers.sender;
        RequestRetryQueue parked = new RequestRetryQueue();
        ClientGroupLocator locator = new ClientGroupLocator(expected, root.cluster(), root.peers, lookups, parked);
        RemoteRequestRouter route = new RemoteRequestRouter(
                sender,
                locator,
                parked,
                ResultDecoder.in(new SerializationWorkQueue(sender.codecs(), timer), sender.clock()),
                new RemoteRequestRouter.Limit(calls.open(RemoteRequestRouter.Limit.CALL_UNITS), expected.name()),
                expected.schema());
        PendingRequestTracker requests = new PendingRequestTracker(
                new Origin(route, locator, root.callbacks),
                Long.MAX_VALUE,
                bytes.open(maxEntryBytes + PendingRequestTracker.REQUEST_OVERHEAD_BYTES),
                timeout,
                traces);
        return new Group(locator, route, requests, CommandVersionGate.ofClient(route, root.cluster()::id));
    }

    long nanoTime() {
        return root.route().nanoTime();
    }

    /** Closes the route to the root group, and fails the pending requests of all groups. */
    public void close() {
        // Take strong references to all routes before closing the root group's route. Its timer may hold the last
        // strong reference to a route that was evicted from the cache. That route could otherwise be garbage-collected
        // before its pending requests are failed.
        List<RemoteRequestRouter> earlier = routes();
        root.close();
        timer.close();
        Stream.concat(earlier.stream(), routes().stream()).distinct().forEach(RemoteRequestRouter::close);
    }

    private List<RemoteRequestRouter> routes() {
        synchronized (groups) {
            return Stream.concat(
                            groups.values().stream().map(group -> group.route),
                            former.stream().flatMap(reference -> Stream.ofNullable(reference.get())))
                    .toList();
        }
    }
}
