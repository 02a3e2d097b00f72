package dev.coracle.internal.client;

import dev.coracle.Caller;
import dev.coracle.World;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.client.ClusterBinding.Answer;
import dev.coracle.internal.directory.ClusterIds;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.rpc.MemberList;
import dev.coracle.internal.rpc.StaggeredCalls;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The way to the leader from a process that is no member. Requests go to a {@link ClientTarget}, and wait for a {@link
 * ClientSearch} while there is none.
 */
public final class ClientRoute extends Route {
    /** How long a member may be completely silent before a repeatable request is tried again. */
    private static final long FIRST_TRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The least time between two searches, however many requests wait. */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final ClusterBinding cluster;
    private final Clock clock;
    private final Caller caller;
    private final World.Worker worker;
    private final AtomicBoolean searchRequested = new AtomicBoolean();

    /** The current target, and earlier ones that may have open calls. */
    private final List<ClientTarget> targets = new CopyOnWriteArrayList<>();

    /** The cluster that may have applied an attempt. No other cluster can tell its outcome. */
    private final Map<Attempt<?>, Long> doubts = Collections.synchronizedMap(new WeakHashMap<>());

    private volatile boolean closed;
    private volatile @Nullable ClientTarget target;

    /** What the last search found instead of a leader. */
    private volatile String notFound = "no member has said yet which one leads";

    // Confined to the worker.

    /** Searches overlap, so that waiting for a silent address does not keep the others from being asked again. */
    private final List<CompletableFuture<Answer>> searches = new ArrayList<>();

    /** Addresses of earlier targets, the latest last. */
    private final List<String> suspects = new ArrayList<>();

    private long searchedNanos;

    /** @param clusterName the name that the cluster must have, or empty for any */
    public ClientRoute(List<String> given, String clusterName, Clock clock, Caller caller, World.Worker worker) {
        this.cluster = new ClusterBinding(given, clusterName, caller, worker);
        this.clock = clock;
        this.caller = caller;
        this.worker = worker;
        this.searchedNanos = clock.nanoTime() - PAUSE_NANOS;
    }

    public ClusterBinding cluster() {
        return cluster;
    }

    public MemberList members() {
        return cluster.members();
    }

    public void close() {
        closed = true;
        targets.forEach(ClientTarget::close);
        stopParked();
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
        return new Failure(Failure.Kind.STOPPED, RawNode.NONE, "the client was closed");
    }

    @Override
    public boolean knowsLeader(long expected) {
        ClientTarget known = target;
        return known != null && known.takesRequests() && known.found().list().leader() == expected;
    }

    @Override
    public <T extends @Nullable Object> void send(Attempt<T> attempt, long leftNanos) {
        ClientTarget known = target;
        long clusterId = cluster.id();
        if (known == null || !known.takesRequests() || known.found().clusterId() != clusterId) {
            // This parks the attempt; a successful search wakes it.
            attempt.failed(new Failure(Failure.Kind.NO_LEADER, RawNode.NONE, notFound));
            if (searchRequested.compareAndSet(false, true)) {
                worker.execute(() -> {
                    searchRequested.set(false);
                    search();
                });
            }
        } else if (ClusterIds.isRestored(clusterId) && doubts.getOrDefault(attempt, clusterId) != clusterId) {
            // The attempt remembers its doubt, so the caller gets an unknown outcome.
            attempt.failed(
                    Replies.refused("the cluster that may have applied the request was replaced by a restored one"));
        } else {
            known.send(attempt, leftNanos);
        }
    }

    // ---- for targets

    /** Notes that a cluster may have applied an attempt. Any thread may call. */
    void inDoubt(Attempt<?> attempt, long clusterId) {
        if (attempt.task().isIdempotent() && !attempt.task().isReadOnly()) {
            doubts.put(attempt, clusterId);
        }
    }

    boolean hasOtherLeaderThan(ClientTarget old) {
        ClientTarget known = target;
        return known != null && !old.hasSameLeader(known.found());
    }

    /** Looks for a better target, unless another leader has been found already. */
    void question(ClientTarget old) {
        if (!hasOtherLeaderThan(old)) {
            search();
        }
    }

    void forget(ClientTarget old) {
        targets.remove(old);
    }

    // ---- searches

    private void search() {
        long now = nanoTime();
        if (closed || now - searchedNanos < (searches.isEmpty() ? PAUSE_NANOS : StaggeredCalls.STEP_NANOS)) {
            return;
        }
        searchedNanos = now;
        ClientTarget known = target;
        if (known != null) {
            // A leader that is cut off still names itself, so the others are asked first.
            suspects.remove(known.found().address());
            suspects.add(known.found().address());
            suspects.retainAll(cluster.addresses());
        }
        CompletableFuture<Answer> search = ClientSearch.begin(cluster, worker, ClientSearch.Goal.LEADER, suspects);
        searches.add(search);
        var unused = search.whenComplete((answer, error) -> {
            searches.removeIf(CompletableFuture::isDone);
            if (error instanceof ClientSearch.NoAnswerException none) {
                notFound = Calls.text(none);
                if (none.kind() != Failure.Kind.NO_LEADER) {
                    parked().forEach(attempt -> attempt.stop(new Failure(none.kind(), RawNode.NONE, notFound)));
                }
            } else if (error == null) {
                found(answer);
            }
        });
    }

    private void found(Answer answer) {
        if (!answer.knowsLeader()) {
            notFound = answer.address() + ": no leader is known there";
            return;
        }
        List.copyOf(searches).forEach(other -> other.cancel(false));
        notFound = answer.address() + ": no leader answers there, and no other one was found";
        ClientTarget old = target;
        if (old != null && !old.isRetired() && old.hasSameLeader(answer)) {
            if (old.found().address().equals(answer.address())) {
                old.heard();
            }
            if (old.takesRequests() && (old.found().isFromLeader() || !answer.isFromLeader())) {
                wakeAll();
                return;
            }
        }
        ClientTarget next = new ClientTarget(answer, this, caller);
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
