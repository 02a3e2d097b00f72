package dev.coracle.internal.hosted;

import dev.coracle.Caller;
import dev.coracle.Member;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.command.QueryTask;
import dev.coracle.internal.future.Promise;
import dev.coracle.internal.local.GroupContacts;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.member.GroupEngine;
import dev.coracle.internal.request.ApplicationQueue;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.LeaderTask;
import dev.coracle.internal.request.OverrunWatchdog;
import dev.coracle.internal.request.RemoteReply;
import dev.coracle.internal.request.RequestOrigin;
import dev.coracle.internal.request.RequestTimer;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.request.TaskCalls;
import dev.coracle.internal.request.TaskCodec;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.settings.Timing;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.grpc.CallHandler;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** The route of a host's own client for a group: through the local replica while that runs, and otherwise through other hosts. */
final class HostRoute extends Route implements RequestOrigin {
    private final ReplicaSlot slot;
    private final NodeSlot host;
    private final GroupContacts contacts;
    private final Caller caller;
    private final RequestTimer timer;
    private final Timing timing;
    private final HostQueries queries;
    private final AtomicInteger turns = new AtomicInteger();

    HostRoute(
            ReplicaSlot slot, NodeSlot host, GroupContacts contacts, Caller caller, RequestTimer timer, Timing timing) {
        this.slot = slot;
        this.host = host;
        this.contacts = contacts;
        this.caller = caller;
        this.timer = timer;
        this.timing = timing;
        queries = new HostQueries(this, slot.threads().threads().codecs(), timing.electionNanos());
    }

    @Override
    public long nanoTime() {
        return timing.nanoTime();
    }

    @Override
    public long firstTryNanos() {
        return 2 * timing.electionNanos();
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        timer.schedule(task, delayNanos);
    }

    @Override
    public boolean hasStopped() {
        return host.hasStopped();
    }

    @Override
    public Failure notRunning() {
        return host.notRunning();
    }

    @Override
    public boolean knowsLeader(long expected) {
        GroupEngine<?, ?, ?> local = slot.running();
        return local != null && local.route().knowsLeader(expected);
    }

    @Override
    public <T extends @Nullable Object> void send(Attempt<T> attempt, long leftNanos) {
        GroupEngine<?, ?, ?> local = slot.running();
        if (attempt.task() instanceof QueryTask<?> query) {
            sendQuery(attempt, query, local, leftNanos + attempt.deadlineNanos() - attempt.tryDeadlineNanos());
        } else if (local == null) {
            sendElsewhere(attempt, leftNanos);
        } else if (attempt.task().kind() == CallKind.REQUIRE_VERSION || local.settings().service != null) {
            // A client's task of this kind cannot be performed as it is, and a service must check each command.
            callLocally(new ReplicaCalls(local.calls(), slot.threads().queue()), attempt, leftNanos);
        } else {
            local.route().send(attempt, leftNanos);
        }
    }

    /** A query gets all the time that is left: a leader at which a shorter try ran out would report an overload, which is final. */
    private void sendQuery(
            Attempt<?> attempt, QueryTask<?> query, @Nullable GroupEngine<?, ?, ?> local, long leftNanos) {
        long leader = local == null
                ? queries.namedLeader()
                : ReplicaRow.hostOf(local.node().leader());
        HostQueries.Target target;
        if (local != null && (leader == RawNode.NONE || leader == host.id())) {
            ApplicationQueue queue = slot.threads().queue();
            Caller here = new LocalCaller(new ReplicaCalls(local.calls(), queue));
            target = new HostQueries.Target(host.id(), "", 0, new ReplicaCaller(here, queue, timing.clock()));
        } else {
            target = otherReplica(leader);
        }
        if (target == null) {
            attempt.failed(Replies.failure(Failure.Kind.NO_LEADER, slot.whyNotRunning()));
        } else {
            queries.send(attempt, query, target, leftNanos);
        }
    }

    /** The replica on the host {@code preferred}, or else those on the other hosts in turn. Null if none has an address. */
    private HostQueries.@Nullable Target otherReplica(long preferred) {
        GroupRow row = slot.row();
        if (row == null) {
            return null;
        }
        List<HostQueries.Target> others = new ArrayList<>();
        for (ReplicaRow replica : row.replicas()) {
            String address = replica.host() == host.id() ? null : contacts.addressOf(replica.host());
            if (address != null) {
                HostQueries.Target other = new HostQueries.Target(replica.host(), address, row.clusterId(), caller);
                if (replica.host() == preferred) {
                    return other;
                }
                others.add(other);
            }
        }
        return others.isEmpty() ? null : others.get(Math.floorMod(turns.getAndIncrement(), others.size()));
    }

    private void callLocally(ReplicaCalls calls, Attempt<?> attempt, long leftNanos) {
        LeaderTask<?> task = attempt.task();
        LocalCall call = new LocalCall(attempt, attempt.tryDeadlineNanos());
        overruns().enter(call);
        calls.handle(
                RawNode.NONE, task.kind(), TaskCodec.request(task, true, Attempt.forwardedTimeout(leftNanos)), call);
    }

    private void sendElsewhere(Attempt<?> attempt, long leftNanos) {
        HostQueries.Target other = otherReplica(RawNode.NONE);
        if (other == null) {
            attempt.failed(Replies.failure(Failure.Kind.NO_LEADER, slot.whyNotRunning()));
            return;
        }
        new RemoteReply(slot.threads().threads().codecs()) {
            @Override
            protected void onReply(byte[] reply) {
                attempt.onReply(reply, RawNode.NONE);
            }

            @Override
            protected void onError(Throwable error) {
                Failure failure = Calls.leaderFailure(error, RawNode.NONE);
                attempt.failed(new Failure(failure.kind(), RawNode.NONE, slot.whyNotRunning() + "; " + failure.text()));
            }
        }.expect(TaskCalls.send(caller, other.clusterId(), other.address(), attempt.task(), true, leftNanos));
    }

    @Override
    public Route route() {
        return this;
    }

    @Override
    public <T extends @Nullable Object> Promise<T> newPromise() {
        return slot.threads().callbacks().newPromise();
    }

    @Override
    public @Nullable Member leader(long id) {
        GroupEngine<?, ?, ?> local = slot.running();
        return local == null ? null : local.view().leader(id);
    }

    @Override
    public @Nullable Throwable failure() {
        return host.failure();
    }

    /** A call to the local replica, which ends at its deadline even if the state machine hangs. */
    private final class LocalCall implements CallHandler.Responder, OverrunWatchdog.Request {
        private final Attempt<?> attempt;
        private final long deadlineNanos;

        LocalCall(Attempt<?> attempt, long deadlineNanos) {
            this.attempt = attempt;
            this.deadlineNanos = deadlineNanos;
        }

        @Override
        public long deadlineNanos() {
            return deadlineNanos;
        }

        @Override
        public void overran() {
            attempt.failed(Replies.failure(Failure.Kind.TIMED_OUT, "the state machine did not answer in time"));
        }

        @Override
        public void answer(byte[] response) {
            if (!overruns().exit(this)) {
                return;
            }
            // The caller may be a timer or the network, where the application's codec must not run.
            slot.threads().queue().add(new ApplicationQueue.Task() {
                @Override
                public void run() {
                    attempt.onReply(response, RawNode.NONE);
                }

                @Override
                public boolean isOverdue() {
                    return nanoTime() - deadlineNanos >= 0;
                }

                @Override
                public void abandon() {
                    attempt.failed(Replies.failure(Failure.Kind.TIMED_OUT, ApplicationQueue.BLOCKED));
                }
            });
        }

        @Override
        public void refuse(String text) {
            fail(Replies.refused(text));
        }

        @Override
        public void unknown(String text) {
            fail(Replies.failure(Failure.Kind.UNKNOWN, text));
        }

        private void fail(Failure failure) {
            if (overruns().exit(this)) {
                attempt.failed(failure);
            }
        }
    }
}
