package dev.coracle.internal.management.client;

import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.RaftException;
import dev.coracle.Verification;
import dev.coracle.internal.foundation.base.AddressValidator;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.future.RequestPromise;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.backup.LastBackupTracker;
import dev.coracle.internal.management.backup.SnapshotDownloadStream;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker.MembersReply;
import dev.coracle.internal.management.status.MemberStatusRpc;
import dev.coracle.internal.management.verify.ClusterStateVerifier;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.retry.RequestEntryPoint;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.rpc.HungSnapshotCaptureDetector;
import dev.coracle.internal.requests.rpc.MemberAttributes;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.requests.rpc.StaggeredFailoverCaller;
import dev.coracle.node.Reply;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.tcp.CallException;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a {@code ClusterClient}'s requests that are addressed to a specific member rather than to the leader. A pending
 * request fails at its deadline, or when the client is closed.
 */
public final class MemberAdminClient {
    public static final Duration SNAPSHOT_TIMEOUT = Duration.ofHours(1);

    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private static final int MAX_PENDING = 1024;

    /** How long a backup waits for the first configured address before using another member as its source. */
    private static final long FIRST_ADDRESS_NANOS = TimeUnit.MILLISECONDS.toNanos(700);

    private static final long SEARCH_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final ClientClusterMembershipTracker cluster;
    private final Caller caller;
    private final World.Worker worker;
    private final RequestEntryPoint origin;
    private final Duration timeout;
    private final AtomicLong numbers = new AtomicLong();

    /**
     * The pending requests, by request number. The thread that removes a request from this map must complete it.
     * Timeout tasks refer to a request only by its number, so that they do not keep a completed request's result in
     * memory.
     */
    private final ConcurrentSkipListMap<Long, RequestPromise<?>> pending = new ConcurrentSkipListMap<>();

    private volatile boolean closed;

    public MemberAdminClient(
            ClientClusterMembershipTracker cluster,
            Caller caller,
            World.Worker worker,
            RequestEntryPoint origin,
            Duration timeout) {
        this.cluster = cluster;
        this.caller = caller;
        this.worker = worker;
        this.origin = origin;
        this.timeout = timeout.compareTo(SNAPSHOT_TIMEOUT) > 0 ? SNAPSHOT_TIMEOUT : timeout;
    }

    public CompletableFuture<List<Member>> members() {
        return run(timeout, () -> find().thenApply(found -> found.list().members()));
    }

    public CompletableFuture<Map<String, String>> attributes(Member member) {
        return run(
                timeout,
                () -> find().thenCompose(found ->
                        MemberAttributes.ask(caller, found.clusterId(), member.id(), member.address(), timeout)));
    }

    public CompletableFuture<List<MemberReport>> status() {
        return run(timeout, () -> find().thenCompose(this::reports));
    }

    /** Returns the latest backup time that any responding member knows. Fails if no member responds. */
    public CompletableFuture<Optional<Instant>> lastBackup() {
        return run(timeout, () -> find().thenCompose(this::latestBackupTime));
    }

    private CompletableFuture<Optional<Instant>> latestBackupTime(MembersReply found) {
        Duration limit = Collections.min(List.of(MemberStatusRpc.TIMEOUT, timeout.dividedBy(2)));
        List<CompletableFuture<Long>> responses = found.list().members().stream()
                .map(Member::address)
                .map(address -> call(found.clusterId(), address, LastBackupTracker.RPC, 0L, limit))
                .toList();
        return CompletableFuture.allOf(responses.toArray(CompletableFuture<?>[]::new))
                .handle((done, error) -> {
                    if (error != null && responses.stream().allMatch(CompletableFuture::isCompletedExceptionally)) {
                        throw new CompletionException(asIoException(error));
                    }
                    return responses.stream()
                            .map(response ->
                                    response.exceptionally(unavailable -> 0L).join())
                            .filter(millis -> millis != 0)
                            .max(Long::compare)
                            .map(Instant::ofEpochMilli);
                });
    }

    /**
     * Checks that this client has the administrator role. The check requests a member's status, because every release
     * refuses that request from other clients.
     */
    public CompletableFuture<Boolean> checkAdministrator() {
        return run(
                timeout,
                () -> find().thenCompose(found -> RpcClientUtils.send(
                                caller, found.clusterId(), found.address(), MemberStatusRpc.RPC, new byte[0], timeout))
                        .thenApply(status -> true)
                        .exceptionallyCompose(error -> CompletableFuture.failedFuture(roleFailure(error))));
    }

    private static Throwable roleFailure(Throwable error) {
        return RpcClientUtils.is(CallException.Kind.REFUSED, error)
                ? new RaftException(
                        RaftException.Kind.REFUSED,
                        RaftException.Certainty.NOT_DONE,
                        null,
                        "a member has refused to confirm the role coracle:administrator: " + RpcClientUtils.text(error),
                        RpcClientUtils.cause(error))
                : error;
    }

    public CompletableFuture<List<MemberReport>> reports(MembersReply found) {
        // Use a shorter timeout, so that an unresponsive member is reported as such before the whole request times out.
        Duration statusTimeout = Collections.min(List.of(MemberStatusRpc.TIMEOUT, timeout.dividedBy(2)));
        List<CompletableFuture<MemberReport>> reports = found.list().members().stream()
                .map(member -> MemberStatusRpc.ask(caller, found.clusterId(), member, statusTimeout))
                .toList();
        return CompletableFuture.allOf(reports.toArray(CompletableFuture[]::new))
                .thenApply(done -> reports.stream().map(CompletableFuture::join).toList());
    }

    public Caller caller() {
        return caller;
    }

    public static <T> CompletableFuture<T> failingWithIoException(CompletableFuture<T> call) {
        return call.exceptionallyCompose(error -> CompletableFuture.failedFuture(asIoException(error)));
    }

    public static IOException asIoException(Throwable error) {
        return RpcClientUtils.cause(error) instanceof IOException io
                ? io
                : new IOException(RpcClientUtils.text(error), RpcClientUtils.cause(error));
    }

    public CompletableFuture<Verification> verify(PendingRequestTracker requests, Duration limit) {
        long nowNanos = requests.route().nanoTime();
        long limitNanos = requests.deadline(limit) - nowNanos;
        // Use an earlier deadline, so that slow members are reported as such before the whole request times out.
        long deadlineNanos = nowNanos + RetryingRequest.forwardedTimeout(limitNanos);
        return run(
                Duration.ofNanos(limitNanos),
                () -> find().thenCompose(found -> {
                    CompletableFuture<Verification> result = new CompletableFuture<>();
                    Reply<Verification> reply = ReplyCallbackFactory.of(
                            result::complete, failure -> result.completeExceptionally(requests.exception(failure)));
                    new ClusterStateVerifier(requests, caller, null, found.clusterId(), deadlineNanos)
                            .run(found.list().members(), reply);
                    return result;
                }));
    }

    public CompletableFuture<Long> snapshot(Member member) {
        String address = member.address();
        AddressValidator.require("address", address, 1);
        return run(
                SNAPSHOT_TIMEOUT,
                () -> find()
                        // A cluster that uses the raft-rs protocol refuses to list its members, but can still take
                        // snapshots. In that case, continue without the member list.
                        .exceptionallyCompose(error -> cluster.acceptsAnyClusterAt(address)
                                        && failedWith(CallException.Kind.REFUSED, error)
                                ? CompletableFuture.completedFuture(new MembersReply(0, address, cluster.members()))
                                : CompletableFuture.failedFuture(error))
                        .thenCompose(found -> {
                            // Ask the receiver to verify its member ID only if the cluster lists that ID at this
                            // address. An unlisted ID probably means that the application knew only the address and
                            // made up the ID. In that case, any member at the address should serve the request.
                            boolean listed = found.list().members().stream()
                                    .anyMatch(other -> other.id() == member.id()
                                            && other.address().equals(address));
                            long id = listed ? member.id() : RawNode.NONE;
                            return takeSnapshot(found.clusterId(), id, address);
                        }));
    }

    /** Makes a hosted replica take a snapshot. The future completes with the snapshot's index. */
    public CompletableFuture<Long> snapshotOfReplica(long clusterId, Member member) {
        return takeSnapshot(clusterId, member.id(), member.address());
    }

    private CompletableFuture<Long> takeSnapshot(long clusterId, long id, String address) {
        return callWhileAlive(
                clusterId, address, MemberRpcs.SNAPSHOT, new MemberRpcs.Timeout(SNAPSHOT_TIMEOUT.toNanos(), id));
    }

    /**
     * Runs an operation that needs a snapshot on one member, and falls back to further members. The next member is
     * tried if the current one fails or exceeds the request timeout, for example because its disk hangs.
     *
     * <p>Taking the snapshot may itself crash or hang a member. To avoid bringing down the whole cluster, the next
     * member is tried only if the state machines of all members tried so far still respond.
     */
    <T> CompletableFuture<T> atAnyMember(Function<MembersReply, CompletableFuture<T>> work) {
        return run(
                SNAPSHOT_TIMEOUT,
                () -> find().thenCompose(found -> preferFirstAddress(found)
                                .thenCombine(requireNoHangingPin(found), (first, any) -> first))
                        .thenCompose(found -> {
                            List<String> order = cluster.addresses();
                            order.sort(Comparator.comparing(cluster::hasPendingCall));
                            order.remove(found.address());
                            order.add(0, found.address());
                            List<MembersReply> asked = new CopyOnWriteArrayList<>();
                            return StaggeredFailoverCaller.first(
                                    worker,
                                    order,
                                    timeout.toNanos(),
                                    address -> cluster.ask(address)
                                            // Check that the member's state machine responds before starting the
                                            // operation. Otherwise, if it was already stuck, this operation would be
                                            // blamed for the hang.
                                            .thenCompose(member -> probeStateMachine(member)
                                                    .thenCompose(responds -> requireUnharmed(asked))
                                                    .thenCompose(unharmed -> {
                                                        asked.add(member);
                                                        return work.apply(member);
                                                    })));
                        }));
    }

    private CompletableFuture<MembersReply> requireNoHangingPin(MembersReply found) {
        return new HungSnapshotCaptureDetector(caller, found.clusterId(), worker::schedule, timeout.toNanos() / 2)
                .find(found.list().members())
                .thenComposeAsync(
                        hanging -> hanging.isPresent()
                                ? CompletableFuture.failedFuture(
                                        new IOException(HungSnapshotCaptureDetector.describe(hanging.get())))
                                : CompletableFuture.completedFuture(found),
                        worker::execute);
    }

    private CompletableFuture<Void> requireUnharmed(List<MembersReply> asked) {
        return CompletableFuture.allOf(asked.stream()
                .map(member -> probeStateMachine(member).exceptionally(error -> {
                    String text = member.address()
                            + " has stopped, or its state machine hangs, since it was asked for a snapshot. No other"
                            + " member is asked, because that may stop it too. See that member's log; if the snapshot was"
                            + " not the cause, try again";
                    LOG.warn("{}", text);
                    throw new CompletionException(new IOException(text, RpcClientUtils.cause(error)));
                }))
                .toArray(CompletableFuture[]::new));
    }

    /**
     * Checks that a member is running and that its state machine is not stuck. An overloaded member passes the check.
     */
    private CompletableFuture<Long> probeStateMachine(MembersReply member) {
        Duration limit = timeout.dividedBy(2);
        var request = MemberRpcs.AwaitApplied.at(RawNode.NONE, 0, RetryingRequest.forwardedTimeout(limit.toNanos()));
        return call(member.clusterId(), member.address(), MemberRpcs.AWAIT_APPLIED, request, limit)
                .exceptionallyCompose(error -> RpcClientUtils.is(CallException.Kind.OVERLOADED, error)
                        ? CompletableFuture.completedFuture(0L)
                        : CompletableFuture.failedFuture(error));
    }

    /**
     * Chooses the member from which to take a backup: the one at the first configured address, unless it is slow or
     * knows no leader. The choice should be predictable, because restoring the backup creates a member with the chosen
     * member's ID.
     */
    private CompletableFuture<MembersReply> preferFirstAddress(MembersReply found) {
        return StaggeredFailoverCaller.first(
                worker,
                List.of(cluster.addresses().get(0), found.address()),
                FIRST_ADDRESS_NANOS,
                address -> address.equals(found.address())
                        ? CompletableFuture.completedFuture(found)
                        : cluster.ask(address).thenApply(first -> first.knowsLeader() ? first : found));
    }

    /**
     * Flushes a completed backup and reports its completion to one member, which informs the others. Blocks the calling
     * thread.
     */
    public void recordBackup(String source, OutputStream out) throws IOException {
        if (!LastBackupTracker.flush(out)) {
            return;
        }
        try {
            SnapshotDownloadStream.await(run(
                    timeout,
                    () -> StaggeredFailoverCaller.first(
                            worker,
                            Stream.concat(Stream.of(source), cluster.addresses().stream())
                                    .distinct()
                                    .toList(),
                            timeout.toNanos() / 3,
                            address -> call(cluster.id(), address, LastBackupTracker.RPC, LastBackupTracker.NOW))));
        } catch (IOException e) {
            // Only log the failure. The backup is valid anyway, and the failure is expected if the members run an older
            // version that does not record backup times.
            LOG.debug("no member has recorded the time of the backup: {}", e.getMessage());
        }
    }

    public Duration timeout() {
        return timeout;
    }

    /** Returns whether the cluster that has last responded consists of hosts. */
    boolean isClusterOfHosts() {
        return cluster.members().kind().equals(ApplicationKindCompatibility.HOST);
    }

    /** Requests the member list from an address. The future fails unless a member of this client's cluster responds. */
    public CompletableFuture<MembersReply> ask(String address) {
        return run(timeout, () -> cluster.ask(address));
    }

    /**
     * Finds any member of the cluster. If a process responds that it is not a member yet, the search is repeated for
     * most of the request timeout. The rest of the time lets the request fail with that process's explanation.
     */
    public CompletableFuture<MembersReply> find() {
        long deadlineNanos = origin.route().nanoTime() + RetryingRequest.forwardedTimeout(timeout.toNanos());
        return searchTwice()
                .exceptionallyCompose(
                        error -> RpcClientUtils.cause(error) instanceof ClientLeaderSearch.NoReplyException search
                                        && search.foundWaitingProcess()
                                ? awaitMember(error, deadlineNanos)
                                : CompletableFuture.failedFuture(error));
    }

    /** Repeats a failed search. It retries every error, because a process reopens its port when it becomes a member. */
    private CompletableFuture<MembersReply> awaitMember(Throwable lastError, long deadlineNanos) {
        if (deadlineNanos - origin.route().nanoTime() <= SEARCH_BACKOFF_NANOS) {
            return CompletableFuture.failedFuture(lastError);
        }
        CompletableFuture<VoidResult> backoff = new CompletableFuture<>();
        worker.schedule(() -> backoff.complete(VoidResult.DONE), SEARCH_BACKOFF_NANOS);
        return backoff.thenCompose(over -> search()).exceptionallyCompose(error -> awaitMember(error, deadlineNanos));
    }

    /**
     * Searches for a member. A search that times out is retried once, so that one lost or slow response does
     * not fail the request.
     *
     * <p>If the client has never reached the cluster, the search is retried only if the request has enough time for
     * both searches. Otherwise the request would end with a generic timeout instead of the search's error, which names
     * the unreachable addresses.
     */
    private CompletableFuture<MembersReply> searchTwice() {
        boolean hasTime = timeout.compareTo(ClientClusterMembershipTracker.FIRST_CALL_TIMEOUT.multipliedBy(3)) >= 0;
        return search().exceptionallyCompose(
                        error -> (cluster.id() != 0 || hasTime) && failedWith(CallException.Kind.DEADLINE, error)
                                ? search()
                                : CompletableFuture.failedFuture(error));
    }

    /**
     * Returns whether {@code error} reports a failed search for a member, in which some call failed with the given
     * kind.
     */
    private static boolean failedWith(CallException.Kind kind, Throwable error) {
        return RpcClientUtils.cause(error) instanceof ClientLeaderSearch.NoReplyException search
                && search.includes(kind);
    }

    private CompletableFuture<MembersReply> search() {
        return ClientLeaderSearch.begin(cluster, worker, ClientLeaderSearch.Goal.MEMBER, List.of())
                .result();
    }

    public <Q, R> CompletableFuture<R> call(long clusterId, String address, Rpc<Q, R> rpc, Q request, Duration limit) {
        return rpc.call(caller, clusterId, address, request, limit);
    }

    /** Sends a call with the request timeout. */
    public <Q, R> CompletableFuture<R> call(long clusterId, String address, Rpc<Q, R> rpc, Q request) {
        return call(clusterId, address, rpc, request, timeout);
    }

    /**
     * Sends a call with the long timeout used for snapshots. The call fails early if the member stops responding to
     * pings.
     */
    public <Q, R> CompletableFuture<R> callWhileAlive(long clusterId, String address, Rpc<Q, R> rpc, Q request) {
        CompletableFuture<byte[]> call = RpcClientUtils.send(
                caller, clusterId, address, rpc, rpc.request().encode(request), SNAPSHOT_TIMEOUT);
        CompletableFuture<R> result = call.thenApply(RpcClientUtils.decoding(address, rpc.response()::decode));
        var unused = result.whenComplete((reply, error) -> call.cancel(false));
        watch(clusterId, address, result);
        return result;
    }

    private void watch(long clusterId, String address, CompletableFuture<?> result) {
        worker.schedule(
                () -> {
                    if (result.isDone()) {
                        return;
                    }
                    var unused = RpcClientUtils.members(caller, clusterId, address, timeout)
                            .whenComplete((list, error) -> {
                                if (error != null
                                        && (RpcClientUtils.is(CallException.Kind.DEADLINE, error)
                                                || RpcClientUtils.is(CallException.Kind.UNREACHABLE, error)
                                                || RpcClientUtils.isOtherCluster(error))) {
                                    result.completeExceptionally(error);
                                } else {
                                    watch(clusterId, address, result);
                                }
                            });
                },
                TimeUnit.SECONDS.toNanos(1));
    }

    /** Returns a future that completes after the given delay. */
    public CompletableFuture<VoidResult> pause(long nanos) {
        return run(timeout.plusNanos(nanos), () -> {
            CompletableFuture<VoidResult> over = new CompletableFuture<>();
            worker.schedule(() -> over.complete(VoidResult.DONE), nanos);
            return over;
        });
    }

    /**
     * Fails a request when its time limit expires. Instead of one timer for the whole limit, this method uses a series
     * of timers whose delays double. Timers are not canceled, so a single long timer would stay in memory for up to an
     * hour after its request has completed.
     */
    private void expireAfter(long number, Duration limit, BooleanSupplier isExtended, long passedNanos) {
        if (isExtended.getAsBoolean()) {
            return;
        }
        long stepNanos = Math.min(limit.toNanos() - passedNanos, Math.max(timeout.toNanos(), passedNanos));
        if (stepNanos <= 0) {
            fail(number, new IOException("no answer in time, which is " + limit.toMillis() + " ms"));
        } else if (pending.containsKey(number)) {
            worker.schedule(() -> expireAfter(number, limit, isExtended, passedNanos + stepNanos), stepNanos);
        }
    }

    /**
     * Starts a request on the worker thread with a time limit, and returns a future that is safe to hand to the
     * application.
     */
    public <T> CompletableFuture<T> run(Duration limit, Supplier<CompletableFuture<T>> request) {
        return run(limit, () -> false, request);
    }

    /** Starts a request whose time limit no longer applies once {@code isExtended} returns true. */
    public <T> CompletableFuture<T> run(
            Duration limit, BooleanSupplier isExtended, Supplier<CompletableFuture<T>> request) {
        RequestPromise<T> promise = origin.newPromise();
        long number = numbers.incrementAndGet();
        pending.put(number, promise);
        if (closed) {
            close();
        } else if (pending.size() > MAX_PENDING) {
            fail(
                    number,
                    new IOException(
                            "the client has " + MAX_PENDING + " pending requests already: wait for them to complete"));
        } else {
            expireAfter(number, limit, isExtended, 0);
            var unused = CompletableFuture.completedFuture(request)
                    .thenComposeAsync(Supplier::get, worker::execute)
                    .whenComplete((value, error) -> {
                        if (error != null) {
                            fail(number, RpcClientUtils.cause(error));
                        } else if (pending.remove(number) != null) {
                            promise.answer(value);
                        }
                    });
        }
        return promise;
    }

    private void fail(long number, Throwable error) {
        RequestPromise<?> promise = pending.remove(number);
        if (promise != null) {
            promise.fail(error);
        }
    }

    public void close() {
        closed = true;
        pending.keySet().forEach(number -> fail(number, new IOException("the client was closed")));
    }
}
