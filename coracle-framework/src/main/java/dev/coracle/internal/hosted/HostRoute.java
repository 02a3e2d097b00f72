package dev.coracle.internal.hosted;

import dev.coracle.Caller;
import dev.coracle.Member;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.catalogue.GroupRow;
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
import java.util.List;
import java.util.Objects;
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
    private final AtomicInteger turns = new AtomicInteger();

    HostRoute(
            ReplicaSlot slot, NodeSlot host, GroupContacts contacts, Caller caller, RequestTimer timer, Timing timing) {
        this.slot = slot;
        this.host = host;
        this.contacts = contacts;
        this.caller = caller;
        this.timer = timer;
        this.timing = timing;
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
        int kind = attempt.task().kind();
        if (local == null) {
            sendElsewhere(attempt, leftNanos);
        } else if (kind == CallKind.QUERY || kind == CallKind.REQUIRE_VERSION || local.settings().service != null) {
            // A client's task of these kinds cannot be performed as it is, and a service must check each command.
            callLocally(new ReplicaCalls(local.calls(), slot.threads().queue()), attempt, leftNanos);
        } else {
            local.route().send(attempt, leftNanos);
        }
    }

    /**
     * A query gets all the time that is left: a leader at which a shorter try ran out would report an overload, which ends the
     * request. Only this side ends the try, and not for a query that the machine may hold back.
     */
    private static long taskNanos(Attempt<?> attempt, long tryNanos) {
        return attempt.task().isReadOnly() ? tryNanos + attempt.deadlineNanos() - attempt.tryDeadlineNanos() : tryNanos;
    }

    private void callLocally(ReplicaCalls calls, Attempt<?> attempt, long tryNanos) {
        LeaderTask<?> task = attempt.task();
        long leftNanos = taskNanos(attempt, tryNanos);
        LocalCall call = new LocalCall(attempt, task.mayWait() ? attempt.deadlineNanos() : attempt.tryDeadlineNanos());
        overruns().enter(call);
        calls.handle(
                RawNode.NONE, task.kind(), TaskCodec.request(task, true, Attempt.forwardedTimeout(leftNanos)), call);
    }

    private void sendElsewhere(Attempt<?> attempt, long tryNanos) {
        GroupRow row = slot.row();
        List<String> addresses = row == null
                ? List.of()
                : row.replicas().stream()
                        .filter(replica -> replica.host() != host.id())
                        .map(replica -> contacts.addressOf(replica.host()))
                        .filter(Objects::nonNull)
                        .toList();
        if (row == null || addresses.isEmpty()) {
            attempt.failed(Replies.failure(Failure.Kind.NO_LEADER, slot.whyNotRunning()));
            return;
        }
        String address = addresses.get(Math.floorMod(turns.getAndIncrement(), addresses.size()));
        long leftNanos = taskNanos(attempt, tryNanos);
        long waitNanos = attempt.task().mayWait() ? leftNanos : tryNanos;
        new RemoteReply(slot.threads().threads().dependents()) {
            @Override
            protected void onReply(byte[] reply) {
                attempt.onReply(reply, RawNode.NONE);
            }

            @Override
            protected void onError(Throwable error) {
                Failure failure = Calls.leaderFailure(error, RawNode.NONE);
                attempt.failed(new Failure(failure.kind(), RawNode.NONE, slot.whyNotRunning() + "; " + failure.text()));
            }
        }.expect(TaskCalls.sendRelayed(caller, row.clusterId(), address, attempt.task(), leftNanos, waitNanos));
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
