package dev.coracle.internal.client;

import dev.coracle.Caller;
import dev.coracle.Member;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.command.QueryTask;
import dev.coracle.internal.request.ApplicationQueue;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.LeaderTask;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.request.TaskCalls;
import dev.coracle.internal.request.TaskCodec;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.rpc.GroupLocations;
import dev.coracle.internal.rpc.MemberList;
import dev.coracle.node.Failure;
import dev.coracle.node.transport.ByteBudget;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Routes a client's requests to one group of its hosts: to the last known leader, or else to a replica that relays them and names
 * the leader. It has no thread, timer or connection of its own. Thread-safe.
 */
final class GroupRoute extends Route implements GroupLocator.Client {
    /** What a call takes from the budget of calls, which counts in bytes. */
    static final int CALL_UNITS = 1024;

    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(1);

    /** A location that has been checked, and the cluster of hosts for which it holds. */
    private record Place(long rootId, GroupLocations.Location location) {}

    private final ExpectedGroup expected;
    private final ClientRoute root;
    private final GroupLocator locator;
    private final HostChoice hosts;
    private final Caller caller;
    private final ByteBudget.Share calls;

    /** The replies that wait for the application's codec, which must not run on the network's threads. */
    private final ApplicationQueue replies;

    /** The unanswered questions to former leaders about the query that they run. Confined to the worker. */
    private final Map<HostTarget, CompletableFuture<MemberList>> asked = new HashMap<>();

    private volatile @Nullable Place place;

    private volatile int shards;
    private volatile String noLeaderReason = "no host has located it yet";

    GroupRoute(
            ExpectedGroup expected,
            ClientRoute root,
            GroupLocator locator,
            Caller caller,
            ByteBudget.Share calls,
            ApplicationQueue replies) {
        this.expected = expected;
        this.root = root;
        this.locator = locator;
        this.hosts = new HostChoice(locator);
        this.caller = caller;
        this.calls = calls;
        this.replies = replies;
    }

    @Override
    public String name() {
        return expected.name();
    }

    /** The size of the group's set of shards; 0 if it is in none, or has not been located. */
    int shards() {
        return shards;
    }

    /** The hosts with replicas, with their ids as hosts; empty until the group has been located. */
    List<Member> members() {
        Place known = place;
        long leader = hosts.leader();
        return root.members().members().stream()
                .filter(host -> known != null && known.location.row().replicaOn(host.id()) != null)
                .map(host -> new Member(
                        host.id(), host.address(), host.id() == leader ? Member.Role.LEADER : Member.Role.VOTER))
                .toList();
    }

    @Override
    public long nanoTime() {
        return root.nanoTime();
    }

    @Override
    public long firstTryNanos() {
        return root.firstTryNanos();
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        root.schedule(task, delayNanos);
    }

    @Override
    public boolean hasStopped() {
        return root.hasStopped();
    }

    @Override
    public Failure notRunning() {
        return root.notRunning();
    }

    @Override
    public boolean knowsLeader(long memberId) {
        return ReplicaRow.hostOf(memberId) == hosts.leader() && hosts.leaderTarget() != null;
    }

    /** Fails the requests that are not on the network, after the root's route has been closed. */
    void close() {
        parked().forEach(attempt -> attempt.stop(notRunning()));
        overruns().check();
    }

    // ---- sending

    @Override
    public <T extends @Nullable Object> void send(Attempt<T> attempt, long leftNanos) {
        Place known = place;
        if (known == null || known.rootId != root.cluster().id()) {
            awaitLookup(attempt, noLeaderReason);
            return;
        }
        if (attempt.task() instanceof LocateTask task) {
            attempt.onReply(TaskCodec.result(task, Done.DONE), RawNode.NONE);
            return;
        }
        List<ReplicaRow> replicas = known.location.row().replicas();
        HostTarget leader = hosts.leaderTarget();
        HostTarget target = leader != null ? leader : hosts.otherTarget(replicas);
        if (target == null) {
            awaitLookup(attempt, "none of its hosts can be reached: " + noLeaderReason);
        } else if (!root.maybeFailForRestore(attempt, known.rootId)) {
            // Only the replica that has a query knows whether it hangs there. A relay would hide that replica.
            boolean direct = attempt.task() instanceof QueryTask<?> && (leader != null || hosts.leader() == 0);
            new Call(attempt, known, target, leftNanos, !direct && hosts.mayRelay(replicas)).send();
        }
    }

    /** Parks the attempt. A lookup that brings news wakes it. */
    private void awaitLookup(Attempt<?> attempt, String reason) {
        attempt.failed(Replies.failure(Failure.Kind.NO_LEADER, describe(reason)));
        locator.request(this);
    }

    private String describe(String text) {
        return "group \"" + name() + "\": " + text;
    }

    /** Records that a host cannot serve this group at present. */
    private void avoid(HostTarget target, String reason) {
        noLeaderReason = reason;
        hosts.avoid(target);
        locator.request(this);
    }

    @Override
    public GroupLocator.Lookup beginLookup() {
        // The reply says nothing about the time of a later request.
        List<Attempt<?>> waiting = parked();
        return new GroupLocator.Lookup() {
            @Override
            public void found(long rootId, GroupLocations.Location location) {
                String conflict = expected.conflict(location);
                if (conflict != null) {
                    place = null;
                    failed(Replies.refused("it " + conflict));
                    return;
                }
                Place before = place;
                shards = location.shards();
                place = new Place(rootId, location);
                boolean newLeader = location.leaderHost() != 0 && location.leaderHost() != hosts.leader();
                if (newLeader) {
                    hosts.onLeader(location.leaderHost());
                }
                if (newLeader || before == null || before.rootId != rootId) {
                    wakeAll();
                }
            }

            @Override
            public void absent() {
                place = null;
                stop(Replies.refused(expected.absence()));
            }

            @Override
            public void failed(Failure failure) {
                noLeaderReason = failure.text();
                if (failure.kind() != Failure.Kind.NO_LEADER) {
                    stop(Replies.failure(failure.kind(), describe(failure.text())));
                }
            }

            private void stop(Failure failure) {
                waiting.forEach(attempt -> attempt.stop(failure));
                if (!parked().isEmpty()) {
                    locator.request(GroupRoute.this);
                }
            }
        };
    }

    /** A result that waits for the application's codec. */
    private final class Decoding implements ApplicationQueue.Task {
        private final Attempt<?> attempt;
        private final byte[] reply;
        private final long leader;

        Decoding(Attempt<?> attempt, byte[] reply, long leader) {
            this.attempt = attempt;
            this.reply = reply;
            this.leader = leader;
        }

        @Override
        public void run() {
            if (isOverdue()) {
                abandon();
            } else {
                attempt.onReply(reply, leader);
            }
        }

        @Override
        public boolean isOverdue() {
            return nanoTime() - attempt.deadlineNanos() >= 0;
        }

        @Override
        public void abandon() {
            attempt.giveUp(new Failure(Failure.Kind.TIMED_OUT, leader, "the codec did not decode the result in time"));
        }
    }

    /** One try. */
    private final class Call extends HostTarget.Call {
        private final Attempt<?> attempt;
        private final Place known;
        private final HostTarget target;
        private final long tryNanos;
        private final boolean relayed;

        /** The leader's host as it was known when the request was sent, or 0. */
        private final long believedLeader = hosts.leader();

        /** Null until the request is handed to the network. */
        private volatile @Nullable CompletableFuture<byte[]> sent;

        /** Set before {@link #sent} is read, and read after that is set, so that one side cancels the request. */
        private volatile boolean ended;

        /** The ticks that have found the call pending. Confined to the worker. */
        private int ticks;

        Call(Attempt<?> attempt, Place known, HostTarget target, long tryNanos, boolean relayed) {
            this.attempt = attempt;
            this.known = known;
            this.target = target;
            this.tryNanos = tryNanos;
            this.relayed = relayed;
        }

        void send() {
            if (!calls.tryTake(CALL_UNITS)) {
                attempt.failed(Replies.failure(
                        Failure.Kind.OVERLOADED,
                        describe(calls.limit() / CALL_UNITS
                                + " requests are pending, which is its part of the client's")));
                return;
            }
            target.pending.add(this);
            if (hasStopped()) {
                if (maybeEnd()) {
                    attempt.failed(notRunning());
                }
                return;
            }
            long leftNanos = tryNanos + attempt.deadlineNanos() - attempt.tryDeadlineNanos();
            CompletableFuture<byte[]> future = TaskCalls.sendToHost(
                    caller, known.location.row().clusterId(), target.address, attempt.task(), relayed, leftNanos);
            sent = future;
            if (ended) {
                future.cancel(false);
            }
            expect(future);
        }

        /** Returns true to only one caller, who reports the outcome. */
        private boolean maybeEnd() {
            if (!target.pending.remove(this)) {
                return false;
            }
            calls.release(CALL_UNITS);
            ended = true;
            CompletableFuture<byte[]> future = sent;
            if (future != null && !future.isDone()) {
                future.cancel(false);
            }
            return true;
        }

        @Override
        protected void onReply(byte[] bytes) {
            target.onReply();
            if (!maybeEnd()) {
                return;
            }
            TaskCodec.Relayed wrapper = TaskCodec.Relayed.decode(bytes);
            byte[] reply = wrapper == null ? bytes : wrapper.reply();
            long leader = wrapper == null ? target.id : ReplicaRow.hostOf(wrapper.leader());
            Failure failure = TaskCodec.failureIn(reply);
            if (failure == null) {
                hosts.onLeader(leader);
                replies.add(new Decoding(attempt, reply, leader));
                return;
            }
            learnFrom(failure);
            if (wrapper != null && failure.kind() == Failure.Kind.UNKNOWN) {
                // The relay has lost its own call to the leader.
                root.onLost(attempt, leader, failure);
            } else {
                attempt.onReply(reply, leader);
            }
        }

        @Override
        protected void onError(Throwable error) {
            if (!maybeEnd()) {
                return;
            }
            target.onError(error);
            Failure failure = Calls.isOtherCluster(error)
                    ? new Failure(Failure.Kind.NO_LEADER, target.id, expected.noReplicaAt(target.address))
                    : Calls.failure(error, target.id);
            learnFrom(failure);
            if (failure.kind() == Failure.Kind.UNKNOWN) {
                root.onLost(attempt, target.id, failure);
            } else {
                attempt.failed(failure);
            }
        }

        private void learnFrom(Failure failure) {
            if (failure.certainty() == Failure.Certainty.UNKNOWN) {
                root.recordUnknownOutcome(attempt, known.rootId);
            }
            switch (failure.kind()) {
                case NOT_LEADER -> {
                    avoid(target, failure.text());
                    hosts.onLeader(ReplicaRow.hostOf(failure.leader()));
                }
                case NO_LEADER, STOPPED -> avoid(target, failure.text());
                default -> {}
            }
        }

        /**
         * Retries an idempotent request if its host is silent or the group has another leader. Retrying one that is merely slow
         * would add to the load. A query may be what keeps a state machine busy, so it waits for its replica's own refusal,
         * unless that replica no longer leads and does not run it.
         */
        @Override
        void check(long silentNanos) {
            LeaderTask<?> task = attempt.task();
            boolean silent = silentNanos >= 2 * ClientTarget.PING_TICKS * ClientTarget.TICK_NANOS;
            if (++ticks <= ClientTarget.PING_TICKS || (task.mayWait() && !silent)) {
                return;
            }
            locator.request(GroupRoute.this);
            HostTarget leader = hosts.leaderTarget();
            boolean replaced = leader != null && !leader.equals(target) && leader.id != believedLeader;
            String text = target.address + ": no answer in time";
            if (task.isIdempotent() && silent && (replaced || silentNanos >= tryNanos)) {
                abandon(Failure.Kind.TIMED_OUT, text, failure -> root.onLost(attempt, target.id, failure));
            } else if (task.isIdempotent() && replaced && !task.isReadOnly()) {
                abandon(Failure.Kind.TIMED_OUT, text, attempt::failed);
            } else if (task instanceof QueryTask<?> query && leader != null) {
                if (relayed && leader.id != believedLeader) {
                    // A relay that answers says nothing about the leader behind it.
                    abandon(Failure.Kind.TIMED_OUT, text, failure -> root.onLost(attempt, believedLeader, failure));
                } else if (!relayed && !leader.equals(target)) {
                    retryUnlessRunning(query, text);
                }
            }
        }

        private void retryUnlessRunning(QueryTask<?> query, String text) {
            CompletableFuture<MemberList> answer = asked.get(target);
            if (answer == null) {
                answer = Calls.members(caller, known.location.row().clusterId(), target.address, ASK_TIMEOUT);
                var unused = answer.whenComplete((list, error) -> schedule(() -> asked.remove(target), 0));
                asked.put(target, answer);
            }
            var unused = answer.thenAccept(list -> {
                if (ReplicaRow.hostOf(list.leader()) != target.id && !query.isSlowAt(list)) {
                    schedule(() -> abandon(Failure.Kind.TIMED_OUT, text, attempt::failed), 0);
                }
            });
        }

        @Override
        void close() {
            abandon(Failure.Kind.UNKNOWN, "the client was closed before the reply arrived", attempt::failed);
        }

        private void abandon(Failure.Kind kind, String text, Consumer<Failure> report) {
            if (maybeEnd()) {
                root.recordUnknownOutcome(attempt, known.rootId);
                report.accept(new Failure(kind, target.id, text));
            }
        }

        @Override
        long number() {
            return attempt.number();
        }
    }
}
