package dev.coracle.internal.client;

import dev.coracle.Caller;
import dev.coracle.World;
import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.client.ClusterBinding.MembersReply;
import dev.coracle.internal.command.LostQueries;
import dev.coracle.internal.directory.ClusterIds;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.rpc.MemberList;
import dev.coracle.internal.rpc.StaggeredCalls;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Routes a client's requests to the leader. They go to a {@link ClientTarget}, and wait for a {@link ClientSearch}
 * while there is none.
 */
public final class ClientRoute extends Route {
    /** How long a member may be unresponsive before an idempotent request is retried. */
    static final long FIRST_TRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The minimum time between two searches, however many requests are waiting. */
    private static final long SEARCH_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final ClusterBinding cluster;
    private final Clock clock;
    private final Caller caller;
    private final World.Worker worker;
    private final Executor codecs;
    private final LostQueries lostQueries;
    private final AtomicBoolean searchRequested = new AtomicBoolean();

    /** The current target, and earlier ones that may have pending calls. */
    private final List<ClientTarget> targets = new CopyOnWriteArrayList<>();

    /** The id of the cluster that may have applied an attempt. No other cluster knows its outcome. */
    private final Map<Attempt<?>, Long> unknownOutcomes = Collections.synchronizedMap(new WeakHashMap<>());

    private volatile boolean closed;
    private volatile @Nullable ClientTarget target;

    /** Gives the route that takes the requests if the cluster is one of hosts; null if they are meant for the hosts themselves. */
    private volatile @Nullable Supplier<Route> onHosts;

    /** The reason why the last search found no leader. */
    private volatile String noLeaderReason;

    // Confined to the worker.

    /** Searches overlap, so that an unresponsive address does not delay retries at the others. */
    private final List<CompletableFuture<MembersReply>> searches = new ArrayList<>();

    /** Addresses of earlier targets, the latest last. */
    private final List<String> suspects = new ArrayList<>();

    private long lastSearchNanos;

    /**
     * Creates a route that has no target yet.
     *
     * @param clusterName the name that the cluster must have, or empty for any
     * @param repeatsLostQueries whether a query that one leader has left without a reply is sent to the next
     */
    public ClientRoute(
            List<String> seeds,
            String clusterName,
            boolean repeatsLostQueries,
            Clock clock,
            Caller caller,
            World.Worker worker,
            Executor codecs) {
        this.cluster = new ClusterBinding(seeds, clusterName, clock, caller, worker);
        this.noLeaderReason = String.join(", ", seeds) + ": no member has reported a leader yet";
        this.clock = clock;
        this.caller = caller;
        this.worker = worker;
        this.codecs = codecs;
        this.lostQueries = new LostQueries(repeatsLostQueries);
        this.lastSearchNanos = clock.nanoTime() - SEARCH_INTERVAL_NANOS;
    }

    public ClusterBinding cluster() {
        return cluster;
    }

    public MemberList members() {
        return cluster.members();
    }

    void forwardOnHosts(Supplier<Route> group) {
        onHosts = group;
    }

    private @Nullable Route forwardedTo() {
        Supplier<Route> group = onHosts;
        return group != null && members().kind().equals(Kinds.HOST) ? group.get() : null;
    }

    public void close() {
        closed = true;
        targets.forEach(ClientTarget::close);
        parked().forEach(attempt -> attempt.stop(notRunning()));
        overruns().check();
        worker.close();
        caller.close();
    }

    @Override
    public long nanoTime() {
        return clock.nanoTime();
    }

    @Override
    public long firstTryNanos() {
        return FIRST_TRY_NANOS;
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        worker.schedule(task, delayNanos);
    }

    @Override
    public boolean hasStopped() {
        return closed;
    }

    @Override
    public Failure notRunning() {
        return Replies.failure(Failure.Kind.STOPPED, "the client was closed");
    }

    @Override
    public boolean knowsLeader(long expected) {
        Route group = forwardedTo();
        if (group != null) {
            return group.knowsLeader(expected);
        }
        ClientTarget current = target;
        return current != null
                && current.acceptsRequests()
                && current.found().list().leader() == expected;
    }

    @Override
    public <T extends @Nullable Object> void send(Attempt<T> attempt, long leftNanos) {
        // In this order, since the kind is known before there is a target.
        ClientTarget current = target;
        Route group = forwardedTo();
        if (group != null) {
            group.send(attempt, leftNanos);
            return;
        }
        long clusterId = cluster.id();
        if (current != null) {
            current.retireIfUnwatched(attempt.tryDeadlineNanos() - leftNanos);
        }
        if (current == null || !current.acceptsRequests() || current.found().clusterId() != clusterId) {
            // This parks the attempt; a successful search wakes it.
            attempt.failed(Replies.failure(Failure.Kind.NO_LEADER, noLeaderReason));
            requestSearch();
        } else if (!maybeFailForRestore(attempt, clusterId)) {
            current.send(attempt, leftNanos);
        }
    }

    // ---- for targets, and for the routes to a host's groups

    /** Fails an attempt that the predecessor of a restored cluster may have applied, and returns whether it did. */
    boolean maybeFailForRestore(Attempt<?> attempt, long clusterId) {
        if (!ClusterIds.isRestored(clusterId) || unknownOutcomes.getOrDefault(attempt, clusterId) == clusterId) {
            return false;
        }
        // The attempt remembers that it may have been applied, so the caller gets an unknown outcome.
        attempt.failed(Replies.refused("the cluster that may have applied the request was replaced by a restored one"));
        return true;
    }

    /** Records that a cluster may have applied an attempt. Any thread may call. */
    void recordUnknownOutcome(Attempt<?> attempt, long clusterId) {
        if (attempt.task().isIdempotent() && !attempt.task().isReadOnly()) {
            unknownOutcomes.put(attempt, clusterId);
        }
    }

    /** Ends a try that a leader has left without a reply. */
    void onLost(Attempt<?> attempt, long leader, Failure failure) {
        lostQueries.onLost(attempt, leader, failure);
    }

    boolean hasOtherLeaderThan(ClientTarget old) {
        ClientTarget current = target;
        return current != null && !old.hasSameLeader(current.found());
    }

    /** Looks for a better target, unless another leader has been found already. */
    void searchUnlessReplaced(ClientTarget old) {
        if (!hasOtherLeaderThan(old)) {
            search();
        }
    }

    void forget(ClientTarget old) {
        targets.remove(old);
    }

    // ---- searches

    private void requestSearch() {
        if (searchRequested.compareAndSet(false, true)) {
            try {
                worker.execute(() -> {
                    searchRequested.set(false);
                    search();
                });
            } catch (OutOfMemoryError e) {
                // The next try of a parked attempt asks again.
                searchRequested.set(false);
            }
        }
    }

    private void search() {
        long now = nanoTime();
        if (closed
                || now - lastSearchNanos < (searches.isEmpty() ? SEARCH_INTERVAL_NANOS : StaggeredCalls.STEP_NANOS)) {
            return;
        }
        lastSearchNanos = now;
        ClientTarget current = target;
        if (current != null) {
            // A partitioned leader still reports itself as leader, so the others are asked first.
            suspects.remove(current.found().address());
            suspects.add(current.found().address());
            suspects.retainAll(cluster.addresses());
        }
        ClientSearch pass = ClientSearch.begin(cluster, worker, ClientSearch.Goal.LEADER, suspects);
        CompletableFuture<MembersReply> search = pass.result();
        searches.add(search);
        var unused = search.whenComplete((reply, error) -> {
            searches.removeIf(CompletableFuture::isDone);
            if (error instanceof ClientSearch.NoReplyException failure) {
                noLeaderReason = Calls.text(failure);
                if (failure.kind() != Failure.Kind.NO_LEADER) {
                    parked().forEach(attempt -> attempt.stop(Replies.failure(failure.kind(), noLeaderReason)));
                }
            } else if (error == null && reply.knowsLeader()) {
                onLeaderFound(reply);
            } else if (error == null) {
                List<String> foreign = pass.otherClusters();
                noLeaderReason = reply.address() + ": no leader is known there"
                        + (foreign.isEmpty()
                                ? ""
                                : "; another cluster listens at " + String.join(", ", foreign)
                                        + ". If it replaces this one, stop the old members or open a new client");
            }
        });
    }

    private void onLeaderFound(MembersReply reply) {
        List.copyOf(searches).forEach(other -> other.cancel(false));
        noLeaderReason = reply.address() + ": no leader answers there, and no other one was found";
        ClientTarget old = target;
        if (old != null && !old.isRetired() && old.hasSameLeader(reply)) {
            if (old.found().address().equals(reply.address())) {
                old.markAlive();
            }
            if (old.acceptsRequests() && (old.found().isFromLeader() || !reply.isFromLeader())) {
                wakeAll();
                return;
            }
        }
        ClientTarget next = new ClientTarget(reply, this, caller, codecs);
        targets.add(next);
        if (closed) {
            next.close();
        }
        target = next;
        next.watch();
        if (old != null) {
            old.retire();
        }
        wakeAll();
    }
}
