package dev.coracle.internal.management.client;

import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker.MembersReply;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.requests.rpc.StaggeredFailoverCaller;
import dev.coracle.node.Failure;
import dev.coracle.node.text.PhraseMatcher;
import dev.coracle.node.text.Reason;
import dev.coracle.transport.tcp.CallException;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * One pass over a cluster's known addresses, in which a client searches for the leader. Accessed only by the client's
 * worker thread.
 */
public final class ClientLeaderSearch {
    /**
     * The kind of member that a search looks for. Each goal has a time limit, after which the search settles for a less
     * suitable member.
     */
    public enum Goal {
        /**
         * The search looks for the leader. If the leader does not respond within the time limit, the search accepts a
         * member that can forward requests to the leader. The limit is long enough for the cluster to replace a hung
         * leader.
         */
        LEADER(2500),
        /**
         * The search looks for a member that knows who the leader is. If none responds within the time limit, any
         * member is accepted.
         */
        MEMBER(1000);

        private final long fallbackNanos;

        Goal(long fallbackMillis) {
            fallbackNanos = TimeUnit.MILLISECONDS.toNanos(fallbackMillis);
        }
    }

    /** Signals that no member of the client's cluster sent a usable response. */
    public static final class NoReplyException extends IOException {
        private static final long serialVersionUID = 1L;

        private final Failure.Kind kind;
        private final transient List<Throwable> failures;

        NoReplyException(Failure.Kind kind, Throwable mostTelling, List<Throwable> failures) {
            super(RpcClientUtils.text(mostTelling), RpcClientUtils.cause(mostTelling));
            this.kind = kind;
            this.failures = failures;
        }

        /** Returns whether the call to at least one address failed with the given kind of error. */
        boolean includes(CallException.Kind callKind) {
            return failures.stream().anyMatch(failure -> RpcClientUtils.is(callKind, failure));
        }

        /** Returns whether the process at any address is waiting to bootstrap or join a cluster. */
        boolean foundWaitingProcess() {
            return failures.stream()
                    .map(RpcClientUtils::text)
                    .anyMatch(text -> PhraseMatcher.ofRefusedCall(text) == Reason.NOT_A_MEMBER_YET);
        }

        /**
         * Returns the kind of failure to report. Normally this is {@code NO_LEADER}, so that requests keep waiting. If
         * the errors show an overload or a misconfiguration, it is a kind that fails requests immediately.
         */
        public Failure.Kind kind() {
            return kind;
        }
    }

    private final ClientClusterMembershipTracker cluster;
    private final Goal goal;
    private final long repliesBefore;
    private final CompletableFuture<MembersReply> result = new CompletableFuture<>();
    private final Map<String, Throwable> failures = new LinkedHashMap<>();
    private final Map<String, MembersReply> replies = new LinkedHashMap<>();

    private ClientLeaderSearch(ClientClusterMembershipTracker cluster, Goal goal) {
        this.cluster = cluster;
        this.goal = goal;
        this.repliesBefore = cluster.replyCount();
    }

    /**
     * Starts a search.
     *
     * @param suspects addresses that may be faulty; they are contacted last, in the given order
     */
    public static ClientLeaderSearch begin(
            ClientClusterMembershipTracker cluster, World.Worker worker, Goal goal, List<String> suspects) {
        ClientLeaderSearch search = new ClientLeaderSearch(cluster, goal);
        List<String> order = cluster.addresses();
        order.sort(Comparator.comparing(cluster::hasPendingCall).thenComparingInt(suspects::indexOf));
        CompletableFuture<MembersReply> calls =
                StaggeredFailoverCaller.first(worker, order, StaggeredFailoverCaller.STEP_NANOS, search::ask);
        var unused = calls.whenComplete((reply, error) -> {
            if (error == null) {
                search.result.complete(reply);
            } else {
                search.exhausted(error);
            }
        });
        unused = search.result.whenComplete((reply, error) -> calls.cancel(false));
        worker.schedule(search::useFallback, goal.fallbackNanos);
        return search;
    }

    /**
     * Returns a future that completes with the best response, which may name no leader, or fails with a
     * {@link NoReplyException}. Canceling the future ends the search.
     */
    public CompletableFuture<MembersReply> result() {
        return result;
    }

    /** Returns the addresses at which a different cluster has responded. */
    List<String> otherClusters() {
        return failures.entrySet().stream()
                .filter(failure -> RpcClientUtils.isOtherCluster(failure.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    private CompletableFuture<MembersReply> ask(String address) {
        return askUnlessFailed(address)
                // Ask the reported leader for confirmation, because it may be frozen or deposed.
                .thenCompose(reply -> reply.knowsLeader() && !meetsGoal(reply)
                        ? askUnlessFailed(reply.list().leaderAddress())
                        : CompletableFuture.completedFuture(reply))
                .thenCompose(reply -> meetsGoal(reply)
                        ? CompletableFuture.completedFuture(reply)
                        : CompletableFuture.failedFuture(new IOException(reply.address() + " is not the leader")));
    }

    private CompletableFuture<MembersReply> askUnlessFailed(String address) {
        Throwable failure = failures.get(address);
        if (failure != null) {
            return CompletableFuture.failedFuture(failure);
        }
        return cluster.ask(address).whenComplete((reply, error) -> {
            if (error == null) {
                replies.put(address, reply);
            } else {
                failures.put(address, error);
            }
        });
    }

    private boolean meetsGoal(MembersReply reply) {
        return goal == Goal.LEADER ? reply.isFromLeader() : reply.knowsLeader();
    }

    private void useFallback() {
        // Discard responses from other clusters. Such responses may have been collected before this client learned its
        // own cluster's ID.
        replies.values().removeIf(reply -> cluster.id() != 0 && reply.clusterId() != cluster.id());
        // Skip a follower if the node that it names as leader has also responded. That node must have denied being the
        // leader, or the search would have ended, so the follower's information is outdated.
        replies.values().stream()
                .filter(reply ->
                        reply.knowsLeader() && !replies.containsKey(reply.list().leaderAddress()))
                .findFirst()
                .or(() -> replies.values().stream()
                        .filter(reply -> !reply.knowsLeader())
                        .findFirst())
                .ifPresent(result::complete);
    }

    private void exhausted(Throwable mostTelling) {
        useFallback();
        if (result.isDone()) {
            return;
        }
        // Consider switching to a restored cluster only if no address reported an overload. An overloaded member may
        // belong to this client's current cluster, which would mean that the current cluster is still running.
        List<String> foreign =
                failures.values().stream().anyMatch(ClientLeaderSearch::isOverloaded) ? List.of() : otherClusters();
        var unused = cluster.followRestored(foreign, repliesBefore).whenComplete((reply, error) -> {
            if (error == null) {
                result.complete(reply);
            } else {
                // Both the search and the attempt to switch to a restored cluster have failed. If both errors say that
                // a different cluster responded, report the second one, which may also explain why the client did not
                // switch.
                Throwable reason = RpcClientUtils.isOtherCluster(error) && RpcClientUtils.isOtherCluster(mostTelling)
                        ? error
                        : mostTelling;
                result.completeExceptionally(
                        new NoReplyException(failureKind(), reason, List.copyOf(failures.values())));
            }
        });
    }

    private Failure.Kind failureKind() {
        if (!replies.isEmpty()) {
            return Failure.Kind.NO_LEADER;
        }
        if (failures.values().stream().allMatch(ClientLeaderSearch::isOverloaded)) {
            return Failure.Kind.OVERLOADED;
        }
        boolean misconfigured = failures.values().stream().allMatch(this::isMisconfigured);
        boolean unlinked = failures.values().stream().anyMatch(RpcClientUtils::isLinkageFailure);
        return misconfigured || unlinked ? Failure.Kind.REFUSED_CONFIG : Failure.Kind.NO_LEADER;
    }

    /**
     * Returns whether an error shows that the client is misconfigured. A response from an unexpected cluster shows this
     * only if the client has not yet found its own cluster. Later, such a response may just mean that a former member's
     * address was reused.
     */
    private boolean isMisconfigured(Throwable error) {
        return RpcClientUtils.isOtherCluster(error)
                ? cluster.id() == 0
                : RpcClientUtils.isUntrusted(error) || RpcClientUtils.is(CallException.Kind.REFUSED, error);
    }

    private static boolean isOverloaded(Throwable error) {
        return RpcClientUtils.is(CallException.Kind.OVERLOADED, error);
    }
}
