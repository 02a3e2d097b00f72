package dev.coracle.internal.hosts;

import dev.coracle.GroupStatus;
import dev.coracle.HostStatus;
import dev.coracle.Member;
import dev.coracle.PlacementStatus;
import dev.coracle.StartException;
import dev.coracle.StopCheck;
import dev.coracle.internal.assembly.member.ClosingCheckpoints;
import dev.coracle.internal.assembly.member.MemberResources;
import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.assembly.member.RaftNodeStarter;
import dev.coracle.internal.assembly.process.ServerProcessComponents;
import dev.coracle.internal.foundation.application.ExceptionCatchingStorageObserver;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.future.RequestPromise;
import dev.coracle.internal.foundation.settings.GroupTypeSettings;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.BlockingWaitUtils;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.admin.GroupAdminOperations;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.hosts.replicas.HostResourceBudgets;
import dev.coracle.internal.hosts.replicas.LocalReplicaRegistry;
import dev.coracle.internal.hosts.replicas.ReplicaLifecycleManager;
import dev.coracle.internal.hosts.replicas.ReplicaStatusCollector;
import dev.coracle.internal.hosts.replicas.ReplicaStatusSample;
import dev.coracle.internal.hosts.root.ReplicaPlacementCoordinator;
import dev.coracle.internal.hosts.status.HostStatusRpc;
import dev.coracle.internal.hosts.status.HostStopEvaluator;
import dev.coracle.internal.management.status.MemberStatusRpc;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.StorageException;
import dev.coracle.wal.shared.HostStorage;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;

/** Starts a host and its groups, and serves the requests that involve more than one group. Thread-safe. */
public final class RunningHost {
    private final MultiGroupHostComponents.Parts parts;
    private final RaftMemberComponents<?, ?, ?> root;
    private final MemberResources resources;
    private final ReplicaPlacementCoordinator placement;
    private final LocalReplicaRegistry replicas;
    private final ReplicaStatusCollector reports;
    private final GroupAdminOperations admin;
    private final World.Threads threads;

    private RunningHost(MultiGroupHostComponents.Parts parts, World.Threads threads) {
        this.parts = parts;
        root = parts.root();
        resources = parts.resources();
        placement = parts.placement();
        replicas = parts.replicas();
        reports = parts.reports();
        admin = parts.admin();
        this.threads = threads;
    }

    /**
     * Starts a host.
     *
     * @param settings the root group's settings, including the skipped entries of all groups
     * @param newReplica creates a replica's settings from its type and its group's name
     * @param onReplicaStarted called with each replica whose Raft node has started
     */
    public static RunningHost start(
            MemberConfiguration<GroupCatalogueCommand, String, GroupCatalogue> settings,
            GroupDeclarations declarations,
            BiFunction<GroupTypeSettings<?, ?, ?>, String, MemberConfiguration<?, ?, ?>> newReplica,
            Consumer<RaftMemberComponents<?, ?, ?>> onReplicaStarted,
            World world)
            throws StartException, StorageException {
        ValidatedGroupDeclarations declared = new ValidatedGroupDeclarations(declarations, newReplica);
        HostResourceBudgets budgets = new HostResourceBudgets(
                world.threads().heap().maxBytes(),
                settings.reservedRequestBytes,
                world.random().nextLong());
        settings.budgets = budgets.forGroup(HostStorage.ROOT);
        MemberConfiguration<GroupCatalogueCommand, String, GroupCatalogue> ofRoot = settings.copy();
        ofRoot.skippedEntries = List.of();
        if (ofRoot.storageObserver instanceof ExceptionCatchingStorageObserver observer) {
            ofRoot.storageObserver = observer.forRootGroup();
        }
        MultiGroupHostComponents hosting =
                new MultiGroupHostComponents(settings, world, declared, settings.machine, budgets, onReplicaStarted);
        RunningHost host = null;
        boolean started = false;
        try {
            ServerProcessComponents.start(ofRoot, hosting.rootWorld(), hosting);
            host = new RunningHost(hosting.parts(), world.threads());
            host.startGroups(hosting, declared.entries(), settings.startTimeoutNanos());
            started = true;
            return host;
        } catch (StartException e) {
            // If a declared group conflicts with the catalogue, the root group fails to start and wraps the exception
            // that explains the conflict. Throw the unwrapped exception.
            throw e.getCause() instanceof StartException contradiction ? contradiction : e;
        } finally {
            if (host == null) {
                hosting.closeFiles();
            } else if (!started) {
                host.resources.close("it did not start");
            }
        }
    }

    /**
     * Declares the application's groups, and waits for their local replicas to start. Does not wait for other hosts,
     * which may be down.
     */
    private void startGroups(MultiGroupHostComponents hosting, List<GroupDeclaration> declarations, long timeoutNanos)
            throws StartException, StorageException {
        CompletableFuture<String> declared = placement.declarers().declare(declarations);
        var unused = declared.thenAccept(result -> {
            if (!result.equals(GroupCatalogue.ACCEPTED) && !resources.lifecycle.hasStopped()) {
                replicas.refuseMissing(result);
            }
        });
        if (root.node().get() == null) {
            // Do not wait for the replicas to start, because the other initial hosts have not confirmed this host's ID
            // yet.
            return;
        }
        await(hosting.following());
        CompletableFuture<VoidResult> late = after(timeoutNanos);
        boolean joins = hosting.parts().joins();
        if (joins || root.view().members().size() == 1) {
            await(CompletableFuture.anyOf(declared, placement.declarers().blocked(), late));
        }
        String result =
                declared.exceptionally(stopped -> GroupCatalogue.ACCEPTED).getNow(GroupCatalogue.ACCEPTED);
        if (!result.equals(GroupCatalogue.ACCEPTED)) {
            throw new StartException(StartException.Kind.CONTRADICTION, result);
        }
        await(CompletableFuture.anyOf(replicas.restored(), late));
        if (joins) {
            await(CompletableFuture.anyOf(replicas.promoted(), late));
            await(CompletableFuture.anyOf(
                    placement.replacedHostRemoved(), after(resources.timing.requestNanos()), late));
        }
    }

    private void await(CompletableFuture<?> step) throws StartException, StorageException {
        BlockingWaitUtils.duringStart(threads, CompletableFuture.anyOf(step, resources.lifecycle.stopped()));
        RaftNodeStarter.requireRunning(resources.lifecycle);
    }

    /** Returns a future that completes after a delay, or earlier if the host stops. */
    private CompletableFuture<VoidResult> after(long delayNanos) {
        CompletableFuture<VoidResult> due = new CompletableFuture<>();
        resources.timer.schedule(() -> due.complete(VoidResult.DONE), delayNanos);
        return due;
    }

    public RaftMemberComponents<?, ?, ?> root() {
        return root;
    }

    public LocalReplicaRegistry replicas() {
        return replicas;
    }

    public GroupAdminOperations admin() {
        return admin;
    }

    /** Runs a request with a deadline from the default request timeout, and returns its future. */
    public <T> CompletableFuture<T> request(BiConsumer<Long, Reply<T>> request) {
        RequestPromise<T> promise = root.requests().newPromise();
        request.accept(resources.timing.requestDeadlineNanos(), root.requests().newRequest(promise, 0));
        return promise;
    }

    /** Restarts a stopped replica, and replies once it has restored its snapshot. */
    public void restart(ReplicaLifecycleManager lifecycle, Reply<VoidResult> reply) {
        CompletableFuture<Optional<String>> outcome = lifecycle.restart();
        var unused = CompletableFuture.anyOf(outcome, after(root.settings().startTimeoutNanos()))
                .thenRun(() -> {
                    if (root.node().hasStopped()) {
                        reply.failed(root.node().notRunning());
                    } else if (outcome.isDone()) {
                        outcome.join()
                                .ifPresentOrElse(
                                        reason -> reply.failed(ReplyCallbackFactory.refused(reason)),
                                        () -> reply.done(VoidResult.DONE));
                    } else {
                        reply.failed(
                                ReplyCallbackFactory.failure(Failure.Kind.TIMED_OUT, "the replica is still starting"));
                    }
                });
    }

    public void awaitLeaders(long deadlineNanos, Reply<VoidResult> reply) {
        new LeaderWait(parts, this::awaitsOtherHosts, deadlineNanos, reply).poll();
    }

    /**
     * Collects and summarizes the status of the given groups. Never fails, and also works after the host has stopped.
     */
    public <T> CompletableFuture<T> status(
            List<ReplicaLifecycleManager> lifecycles, Function<List<GroupStatus>, T> summary) {
        RequestPromise<T> promise = root.callbacks().newUnguardedPromise();
        var unused = reports.ask(lifecycles, resources.timing.requestDeadlineNanos())
                .thenAccept(samples -> promise.answer(summary.apply(
                        samples.stream().map(ReplicaStatusSample::status).toList())));
        return promise;
    }

    /** Queries all hosts, and decides whether the given host can be stopped safely. */
    public CompletableFuture<StopCheck> canStop(long id) {
        RequestPromise<StopCheck> promise = root.callbacks().newUnguardedPromise();
        Reply<StopCheck> reply = root.requests().newRequest(promise, 0);
        root.reports().collect(resources.timing.requestDeadlineNanos(), ReplyCallbackFactory.onDone(reply, hosts -> {
            var unused = HostStopEvaluator.ofHost(
                            id, hosts, host -> groupsOf(host, root.requests().timeout()))
                    .thenAccept(reply::done);
        }));
        return promise;
    }

    /** Returns the status of every host that responds. The future never fails. */
    public CompletableFuture<List<HostStatus>> statusOfAll() {
        RequestPromise<List<HostStatus>> promise = root.callbacks().newUnguardedPromise();
        Duration timeout = Collections.min(List.of(root.requests().timeout(), MemberStatusRpc.TIMEOUT));
        List<CompletableFuture<Optional<HostStatus>>> answers = root.view().members().stream()
                .map(host -> groupsOf(host, timeout)
                        .thenApply(content -> Optional.of(content.status()))
                        .exceptionally(silent -> Optional.empty()))
                .toList();
        var unused = CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> promise.answer(answers.stream()
                        .flatMap(answer -> answer.join().stream())
                        .toList()));
        return promise;
    }

    private CompletableFuture<HostStatusRpc.Content> groupsOf(Member host, Duration timeout) {
        if (host.id() != root.node().id()) {
            return HostStatusRpc.ask(root.context().caller(), 0, host.id(), host.address(), timeout);
        }
        return reports.ask(replicas.own(), resources.timing.nanoTime() + timeout.toNanos())
                .thenApply(samples -> HostStatusRpc.Content.of(
                        host.id(),
                        root.view().members(),
                        samples.stream().map(ReplicaStatusSample::report).toList(),
                        placement.catalogue()));
    }

    /**
     * Returns whether a declared group is still waiting to be created, because too few other hosts know its group type.
     */
    public boolean awaitsOtherHosts(ReplicaLifecycleManager lifecycle) {
        return lifecycle.metadata() == null && placement.declarers().othersLack(lifecycle.type());
    }

    public CompletableFuture<PlacementStatus> placement() {
        return request((deadlineNanos, reply) ->
                placement.mover().status(placement.editor().bounded(deadlineNanos, reply)));
    }

    /** Balances the group leaders over the hosts. The future completes with the number of leaders that moved. */
    public CompletableFuture<Integer> balanceLeaders() {
        RequestPromise<Integer> promise = root.requests().newPromise();
        Reply<Integer> reply = root.requests().newRequest(promise, 0);
        if (root.node().hasStopped()) {
            reply.failed(root.node().notRunning());
        } else {
            placement.balancer().balance(resources.timing.requestDeadlineNanos(), reply);
        }
        return promise;
    }

    /** Hands over the leadership of all groups concurrently, stops the host, and waits until it is down. */
    public void close() {
        root.settings().application.markClosing();
        BlockingWaitUtils.uninterruptibly(
                threads, CompletableFuture.allOf(root.leadership().handOver(), replicas.handOver()));
        List<LeaderTaskContext> running = replicas.own().stream()
                .flatMap(replica ->
                        Optional.ofNullable(replica.running())
                                .flatMap(RaftMemberComponents::checkpointContext)
                                .stream())
                .toList();
        BlockingWaitUtils.uninterruptibly(threads, ClosingCheckpoints.take(resources, running));
        resources.close("it was closed");
    }
}
