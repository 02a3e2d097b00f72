package dev.coracle.internal.client;

import dev.coracle.Caller;
import dev.coracle.Member;
import dev.coracle.RaftException;
import dev.coracle.World;
import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.catalogue.GroupNames;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.future.CallbackDispatcher;
import dev.coracle.internal.future.Promise;
import dev.coracle.internal.request.ApplicationQueue;
import dev.coracle.internal.request.PendingRequests;
import dev.coracle.internal.request.RequestOrigin;
import dev.coracle.internal.request.RequestTimer;
import dev.coracle.internal.settings.TypeSettings;
import dev.coracle.internal.version.VersionGate;
import dev.coracle.node.transport.ByteBudget;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Assembles a client's way to each group of its hosts. All groups share the threads, the connections and two budgets, for bytes
 * and for calls, of which no group can take all. Thread-safe.
 */
public final class GroupClients {
    /** The most pending calls of all groups. One group gets a quarter at most. */
    private static final long MAX_CALLS = 40_000;

    /** The way to one group. */
    public static final class Group {
        private final GroupRoute route;
        private final PendingRequests requests;
        private final VersionGate gate;

        private Group(GroupRoute route, PendingRequests requests, VersionGate gate) {
            this.route = route;
            this.requests = requests;
            this.gate = gate;
        }

        public PendingRequests requests() {
            return requests;
        }

        public VersionGate gate() {
            return gate;
        }

        /** The hosts with replicas; empty until the group has been located. */
        public List<Member> members() {
            return route.members();
        }
    }

    private record Origin(GroupRoute route, CallbackDispatcher callbacks) implements RequestOrigin {
        @Override
        public <T extends @Nullable Object> Promise<T> newPromise() {
            return callbacks.newPromise();
        }

        @Override
        public @Nullable Member leader(long hint) {
            return route.members().stream()
                    .filter(host -> hint == RawNode.NONE
                            ? host.role() == Member.Role.LEADER
                            : host.id() == ReplicaRow.hostOf(hint))
                    .findFirst()
                    .orElse(null);
        }

        @Override
        public @Nullable Throwable failure() {
            return null;
        }
    }

    private final ClientOrigin root;
    private final GroupLocator locator;
    private final Caller caller;
    private final Executor decoders;
    private final RequestTimer timer;
    private final Duration timeout;
    private final ByteBudget bytes;
    private final ByteBudget calls = new ByteBudget(MAX_CALLS * GroupRoute.CALL_UNITS);

    /** Guarded by itself. */
    private final Map<ExpectedGroup, Group> groups = new LinkedHashMap<>();

    /**
     * Begins to watch the hosts that requests go to.
     *
     * @param root has the route to the hosts' root group
     * @param decoders runs the application's codecs; it must start further threads while some block
     */
    public GroupClients(
            ClientOrigin root,
            Caller caller,
            World.Worker worker,
            Executor decoders,
            long maxPendingBytes,
            Duration timeout) {
        this.root = root;
        this.caller = caller;
        this.decoders = decoders;
        timer = new RequestTimer(worker);
        this.timeout = timeout;
        bytes = new ByteBudget(maxPendingBytes);
        locator = new GroupLocator(root.route(), caller, worker);
        locator.start();
    }

    /** The way to a group, which may be a shard. Asks nobody. */
    public Group group(String name, TypeSettings<?, ?, ?> type) {
        return group(name, type, "", 0);
    }

    /** The way to a group for an operator, who sends no commands and has no type. */
    PendingRequests forOperator(GroupRow row) {
        ExpectedGroup any = new ExpectedGroup(row.name(), row.traits().type(), Kinds.NONE, "", 0);
        synchronized (groups) {
            return groups.computeIfAbsent(any, absent -> newGroup(any, 0)).requests;
        }
    }

    /** The way to a shard, which refuses requests unless its set has the given size. Asks nobody. */
    public Group shard(String name, TypeSettings<?, ?, ?> type, String set, int shards) {
        return group(name, type, set, shards);
    }

    /**
     * Asks the hosts for the size of a set of shards, and waits for it.
     *
     * @throws RaftException if there is no such set of this type, or no host tells in time
     */
    public int countShards(String set, TypeSettings<?, ?, ?> type) {
        Group first = group(GroupNames.shard(set, 0), type, set, 0);
        try {
            first.requests.sendVoid(new LocateTask()).join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RaftException cause ? cause : e;
        }
        return first.route.shards();
    }

    private Group group(String name, TypeSettings<?, ?, ?> type, String set, int shards) {
        ExpectedGroup expected = new ExpectedGroup(name, type.name(), type.template().kind, set, shards);
        synchronized (groups) {
            return groups.computeIfAbsent(expected, same -> newGroup(expected, type.template().maxEntryBytes));
        }
    }

    private Group newGroup(ExpectedGroup expected, long maxEntryBytes) {
        GroupRoute route = new GroupRoute(
                expected,
                root.route(),
                locator,
                caller,
                calls.open(GroupRoute.CALL_UNITS),
                new ApplicationQueue(decoders, timer));
        PendingRequests requests = new PendingRequests(
                new Origin(route, root.callbacks()),
                Long.MAX_VALUE,
                bytes.open(maxEntryBytes + PendingRequests.REQUEST_OVERHEAD_BYTES),
                timeout);
        return new Group(
                route, requests, VersionGate.ofClient(route, root.route().cluster()::id));
    }

    long nanoTime() {
        return root.route().nanoTime();
    }

    /** Fails all requests, after the root's route has been closed. */
    public void close() {
        locator.close();
        timer.close();
        List<Group> all;
        synchronized (groups) {
            all = List.copyOf(groups.values());
        }
        all.forEach(group -> group.route.close());
    }
}
