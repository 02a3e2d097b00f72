package dev.coracle.internal.client;

import dev.coracle.World;
import dev.coracle.internal.client.ClusterBinding.Answer;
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
    /** What a search looks for, and how long it waits for silent addresses once it could settle for less. */
    enum Goal {
        /** The leader itself, or else a member that can relay to it. The wait covers the replacement of a frozen leader. */
        LEADER(2500),
        /** A member that knows a leader, or else any member. */
        MEMBER(1000);

        private final long patienceNanos;

        Goal(long patienceMillis) {
            patienceNanos = TimeUnit.MILLISECONDS.toNanos(patienceMillis);
        }
    }

    /** No member of the client's cluster has given a usable answer. */
    static final class NoAnswerException extends IOException {
        private static final long serialVersionUID = 1L;

        private final Failure.Kind kind;

        NoAnswerException(Failure.Kind kind, Throwable last) {
            super(Calls.text(last), Calls.cause(last));
            this.kind = kind;
        }

        /** {@code NO_LEADER}, unless all addresses refused in a way that callers should hear of at once. */
        Failure.Kind kind() {
            return kind;
        }
    }

    private final ClusterBinding cluster;
    private final Goal goal;
    private final long answersBefore;
    private final CompletableFuture<Answer> result = new CompletableFuture<>();
    private final Map<String, Throwable> failures = new LinkedHashMap<>();
    private final Map<String, Answer> answers = new LinkedHashMap<>();

    private ClientSearch(ClusterBinding cluster, Goal goal) {
        this.cluster = cluster;
        this.goal = goal;
        this.answersBefore = cluster.answers();
    }

    /**
     * Returns the best answer, which may name no leader, or a {@link NoAnswerException}. Cancelling ends the search.
     *
     * @param suspects addresses to ask last, in this order
     */
    static CompletableFuture<Answer> begin(
            ClusterBinding cluster, World.Worker worker, Goal goal, List<String> suspects) {
        ClientSearch search = new ClientSearch(cluster, goal);
        List<String> order = cluster.addresses();
        order.sort(Comparator.comparing(cluster::awaits).thenComparingInt(suspects::indexOf));
        CompletableFuture<Answer> calls = StaggeredCalls.first(worker, order, StaggeredCalls.STEP_NANOS, search::ask);
        var unused = calls.whenComplete((answer, error) -> {
            if (error == null) {
                search.result.complete(answer);
            } else {
                search.exhausted(error);
            }
        });
        unused = search.result.whenComplete((answer, error) -> calls.cancel(false));
        worker.schedule(search::settleForLess, goal.patienceNanos);
        return search.result;
    }

    private CompletableFuture<Answer> ask(String address) {
        return askUnlessFailed(address)
                // A member may name a leader that is frozen or deposed, so the leader has to confirm it.
                .thenCompose(answer -> answer.knowsLeader() && !meetsGoal(answer)
                        ? askUnlessFailed(answer.list().leaderAddress())
                        : CompletableFuture.completedFuture(answer))
                .thenCompose(answer -> meetsGoal(answer)
                        ? CompletableFuture.completedFuture(answer)
                        : CompletableFuture.failedFuture(new IOException(answer.address() + " does not lead")));
    }

    private CompletableFuture<Answer> askUnlessFailed(String address) {
        Throwable failure = failures.get(address);
        if (failure != null) {
            return CompletableFuture.failedFuture(failure);
        }
        return cluster.ask(address).whenComplete((answer, error) -> {
            if (error == null) {
                answers.put(address, answer);
            } else {
                failures.put(address, error);
            }
        });
    }

    private boolean meetsGoal(Answer answer) {
        return goal == Goal.LEADER ? answer.isFromLeader() : answer.knowsLeader();
    }

    private void settleForLess() {
        // A relay helps only if its leader is out of reach: one that has answered here has denied that it leads.
        answers.values().stream()
                .filter(answer -> answer.knowsLeader()
                        && !answers.containsKey(answer.list().leaderAddress()))
                .findFirst()
                .or(() -> answers.values().stream()
                        .filter(answer -> !answer.knowsLeader())
                        .findFirst())
                .ifPresent(result::complete);
    }

    private void exhausted(Throwable last) {
        settleForLess();
        if (result.isDone()) {
            return;
        }
        // An overloaded member may well be one of the old cluster.
        List<String> foreign = failures.values().stream().anyMatch(ClientSearch::isOverloaded)
                ? List.of()
                : failures.entrySet().stream()
                        .filter(failure -> Calls.isOtherCluster(failure.getValue()))
                        .map(Map.Entry::getKey)
                        .toList();
        var unused = cluster.followRestored(foreign, answersBefore).whenComplete((answer, error) -> {
            if (error == null) {
                result.complete(answer);
            } else {
                result.completeExceptionally(new NoAnswerException(failureKind(), last));
            }
        });
    }

    private Failure.Kind failureKind() {
        if (!answers.isEmpty()) {
            return Failure.Kind.NO_LEADER;
        }
        if (failures.values().stream().allMatch(ClientSearch::isOverloaded)) {
            return Failure.Kind.OVERLOADED;
        }
        boolean misconfigured = failures.values().stream()
                .allMatch(error -> Calls.isUntrusted(error) || (cluster.id() == 0 && Calls.isOtherCluster(error)));
        return misconfigured ? Failure.Kind.REFUSED_CONFIG : Failure.Kind.NO_LEADER;
    }

    private static boolean isOverloaded(Throwable error) {
        return Calls.is(CallException.Kind.OVERLOADED, error);
    }
}
