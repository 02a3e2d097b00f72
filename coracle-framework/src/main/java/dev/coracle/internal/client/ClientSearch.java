package dev.coracle.internal.client;

import dev.coracle.World;
import dev.coracle.internal.client.ClusterBinding.MembersReply;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.rpc.StaggeredCalls;
import dev.coracle.node.Failure;
import dev.coracle.transport.grpc.CallException;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** One pass of a client over its cluster's addresses in search of the leader. Confined to the worker. */
final class ClientSearch {
    /** The goal of a search, with the time after which it accepts a fallback instead of waiting for more replies. */
    enum Goal {
        /** The leader, or else a member that can relay to it. The wait covers the replacement of a frozen leader. */
        LEADER(2500),
        /** A member that knows a leader, or else any member. */
        MEMBER(1000);

        private final long fallbackNanos;

        Goal(long fallbackMillis) {
            fallbackNanos = TimeUnit.MILLISECONDS.toNanos(fallbackMillis);
        }
    }

    /** No member of the client's cluster sent a usable reply. */
    static final class NoReplyException extends IOException {
        private static final long serialVersionUID = 1L;

        private final Failure.Kind kind;
        private final transient List<Throwable> failures;

        NoReplyException(Failure.Kind kind, Throwable mostTelling, List<Throwable> failures) {
            super(Calls.text(mostTelling), Calls.cause(mostTelling));
            this.kind = kind;
            this.failures = failures;
        }

        /** Whether the call to any address failed with this kind. */
        boolean includes(CallException.Kind callKind) {
            return failures.stream().anyMatch(failure -> Calls.is(callKind, failure));
        }

        /** {@code NO_LEADER}, unless all addresses refused for a reason that should fail requests immediately. */
        Failure.Kind kind() {
            return kind;
        }
    }

    private final ClusterBinding cluster;
    private final Goal goal;
    private final long repliesBefore;
    private final CompletableFuture<MembersReply> result = new CompletableFuture<>();
    private final Map<String, Throwable> failures = new LinkedHashMap<>();
    private final Map<String, MembersReply> replies = new LinkedHashMap<>();

    private ClientSearch(ClusterBinding cluster, Goal goal) {
        this.cluster = cluster;
        this.goal = goal;
        this.repliesBefore = cluster.replyCount();
    }

    /**
     * Starts a search.
     *
     * @param suspects addresses to ask last, in this order
     */
    static ClientSearch begin(ClusterBinding cluster, World.Worker worker, Goal goal, List<String> suspects) {
        ClientSearch search = new ClientSearch(cluster, goal);
        List<String> order = cluster.addresses();
        order.sort(Comparator.comparing(cluster::hasPendingCall).thenComparingInt(suspects::indexOf));
        CompletableFuture<MembersReply> calls =
                StaggeredCalls.first(worker, order, StaggeredCalls.STEP_NANOS, search::ask);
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

    /** The best reply, which may name no leader, or a {@link NoReplyException}. Cancelling it ends the search. */
    CompletableFuture<MembersReply> result() {
        return result;
    }

    /** The addresses at which another cluster has replied. */
    List<String> otherClusters() {
        return failures.entrySet().stream()
                .filter(failure -> Calls.isOtherCluster(failure.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    private CompletableFuture<MembersReply> ask(String address) {
        return askUnlessFailed(address)
                // A member may name a leader that is frozen or deposed, so the leader has to confirm it.
                .thenCompose(reply -> reply.knowsLeader() && !meetsGoal(reply)
                        ? askUnlessFailed(reply.list().leaderAddress())
                        : CompletableFuture.completedFuture(reply))
                .thenCompose(reply -> meetsGoal(reply)
                        ? CompletableFuture.completedFuture(reply)
                        : CompletableFuture.failedFuture(new IOException(reply.address() + " does not lead")));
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
        // A member without a leader may have replied before the client was bound to another cluster.
        replies.values().removeIf(reply -> cluster.id() != 0 && reply.clusterId() != cluster.id());
        // A relay helps only if its leader is unreachable. A leader that replied to this search has denied leading.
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
        // An overloaded member may still belong to the old cluster.
        List<String> foreign =
                failures.values().stream().anyMatch(ClientSearch::isOverloaded) ? List.of() : otherClusters();
        var unused = cluster.followRestored(foreign, repliesBefore).whenComplete((reply, error) -> {
            if (error == null) {
                result.complete(reply);
            } else {
                // It may say why the other cluster was not followed.
                Throwable reason =
                        Calls.isOtherCluster(error) && Calls.isOtherCluster(mostTelling) ? error : mostTelling;
                result.completeExceptionally(
                        new NoReplyException(failureKind(), reason, List.copyOf(failures.values())));
            }
        });
    }

    private Failure.Kind failureKind() {
        if (!replies.isEmpty()) {
            return Failure.Kind.NO_LEADER;
        }
        if (failures.values().stream().allMatch(ClientSearch::isOverloaded)) {
            return Failure.Kind.OVERLOADED;
        }
        boolean misconfigured = failures.values().stream().allMatch(this::isMisconfigured);
        boolean unlinked = failures.values().stream().anyMatch(Calls::isLinkageFailure);
        return misconfigured || unlinked ? Failure.Kind.REFUSED_CONFIG : Failure.Kind.NO_LEADER;
    }

    /** Another cluster may only have taken over the address of a member. Any other refusal concerns the client itself. */
    private boolean isMisconfigured(Throwable error) {
        return Calls.isOtherCluster(error)
                ? cluster.id() == 0
                : Calls.isUntrusted(error) || Calls.is(CallException.Kind.REFUSED, error);
    }

    private static boolean isOverloaded(Throwable error) {
        return Calls.is(CallException.Kind.OVERLOADED, error);
    }
}
