package dev.coracle.internal.management.client;

import dev.coracle.Member;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.future.CallbackDispatcher;
import dev.coracle.internal.foundation.future.RequestPromise;
import dev.coracle.internal.foundation.records.ClientSchema;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.RequestEntryPoint;
import dev.coracle.internal.requests.retry.RequestRetryQueue;
import dev.coracle.internal.requests.retry.ResultDecoder;
import dev.coracle.internal.requests.route.LeaderLocator;
import dev.coracle.internal.requests.route.MonitoredPeerRegistry;
import dev.coracle.internal.requests.route.RemoteRequestRouter;
import dev.coracle.internal.requests.route.RequestClockAndTimeouts;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The common implementation of the clients that run outside the cluster. It tracks the cluster's ID, the connections to
 * the cluster's members, and how to reach the leader. Thread-safe.
 */
public final class ClientRequestRouteProvider implements RequestEntryPoint {
    /**
     * The timeout of the first attempt of an idempotent request. If the member is unresponsive for this long, the
     * request is retried.
     */
    private static final long FIRST_TRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final Failure CLOSED = ReplyCallbackFactory.failure(Failure.Kind.STOPPED, "the client was closed");

    /**
     * The client settings that the application has configured.
     *
     * @param clusterName the name that the cluster must have, or empty to accept any name
     */
    public record Options(
            List<String> seeds,
            String clusterName,
            boolean repeatsLostQueries,
            @Nullable Executor callbackExecutor) {}

    public final MonitoredPeerRegistry peers;
    public final CallbackDispatcher callbacks;

    private final ClientClusterMembershipTracker cluster;
    private final Caller caller;
    private final World.Worker worker;
    private final RemoteRequestRouter route;

    private volatile boolean closed;

    /**
     * Creates an instance without contacting any member. Closing this object also closes {@code caller} and
     * {@code worker}.
     */
    public ClientRequestRouteProvider(Options options, World world, Caller caller, World.Worker worker) {
        this(options, world, caller, worker, ClientSchema.NONE, ClientRouting.SINGLE_GROUP);
    }

    /** Creates an instance that compares the given schema with each leader's. */
    public ClientRequestRouteProvider(
            Options options,
            World world,
            Caller caller,
            World.Worker worker,
            ClientSchema schema,
            ClientRouting routing) {
        this.caller = caller;
        this.worker = worker;
        Clock clock = world.clock();
        RequestClockAndTimeouts sender = new RequestClockAndTimeouts(
                clock,
                FIRST_TRY_NANOS,
                worker::schedule,
                () -> closed,
                () -> CLOSED,
                options.repeatsLostQueries,
                world.threads().codecs());
        callbacks = new CallbackDispatcher(world.threads(), options.callbackExecutor);
        cluster = new ClientClusterMembershipTracker(options.seeds, options.clusterName, clock, caller, worker);
        peers = new MonitoredPeerRegistry(sender, caller);
        RequestRetryQueue parked = new RequestRetryQueue();
        LeaderLocator locator = routing.newLocator(cluster, peers, caller, worker, parked);
        route = new RemoteRequestRouter(
                sender, locator, parked, ResultDecoder.AT_ONCE, RemoteRequestRouter.Limit.NONE, schema);
    }

    public ClientClusterMembershipTracker cluster() {
        return cluster;
    }

    public MemberList members() {
        return cluster.members();
    }

    @Override
    public LeaderRequestRouter route() {
        return route;
    }

    @Override
    public <T extends @Nullable Object> RequestPromise<T> newPromise() {
        return callbacks.newPromise();
    }

    @Override
    public @Nullable Member leader(long hint) {
        MemberList members = members();
        long leader = hint == RawNode.NONE ? members.leader() : hint;
        return members.members().stream()
                .filter(member -> member.id() == leader)
                .findFirst()
                .orElse(null);
    }

    @Override
    public @Nullable Throwable failure() {
        return null;
    }

    /** Fails all pending requests, including those to hosted groups, and closes the worker thread and the transport. */
    public void close() {
        closed = true;
        peers.close();
        route.close();
        worker.close();
        caller.close();
    }
}
