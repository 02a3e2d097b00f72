package dev.coracle.internal.client;

import dev.coracle.Caller;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.client.ClusterBinding.Answer;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.LeaderTask;
import dev.coracle.internal.request.TaskCodec;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.rpc.StaggeredCalls;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.grpc.CallException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * The member to which a client sends its requests: the leader, or a member that relays to it. Tracks the open calls, and checks
 * that the member is alive whenever it answers none of them. A call gets all the time of its request, and is repeated only if
 * the member falls silent or is replaced: repeating a call whose answer is merely slow would add to the load.
 */
final class ClientTarget {
    private static final long TICK_NANOS = StaggeredCalls.STEP_NANOS;

    /** After this many ticks without any answer the member is pinged; after twice as many it gets no new requests. */
    private static final int PING_TICKS = 2;

    /** After this many ticks without a request (30 s), the client stops watching and forgets the target. */
    private static final int IDLE_TICKS = 150;

    /** How often a relay is checked for a direct way (10 s), and a busy leader for new members. */
    private static final int REFRESH_TICKS = 50;

    private static final Duration PING = Duration.ofSeconds(2);

    /** An open call, which may be repeated once the member has been silent for {@code patienceNanos}. */
    private record Call(Attempt<?> attempt, CompletableFuture<byte[]> abandoned, long patienceNanos) {}

    private final Answer found;
    private final boolean relays;
    private final ClientRoute route;
    private final Caller caller;

    /** By the number of the attempt. Whoever removes a call reports its end to the attempt. */
    private final ConcurrentSkipListMap<Long, Call> open = new ConcurrentSkipListMap<>();

    /** Written before {@link #open} is read, and read after a call is added there: no call stays unwatched. */
    private volatile boolean retired;

    private volatile boolean delivered;
    private volatile boolean silent;

    // Confined to the worker.
    private long ticks;
    private long heardTick;
    private long usedTick;
    private int stalledTicks;
    private boolean pinging;

    ClientTarget(Answer found, ClientRoute route, Caller caller) {
        this.found = found;
        this.relays = !found.isFromLeader();
        this.route = route;
        this.caller = caller;
    }

    /** The answer by which this member was chosen. */
    Answer found() {
        return found;
    }

    boolean takesRequests() {
        return !retired && !silent;
    }

    boolean isRetired() {
        return retired;
    }

    /** Takes no more requests. Open calls stay watched. */
    void retire() {
        retired = true;
    }

    boolean hasSameLeader(Answer other) {
        return other.clusterId() == found.clusterId()
                && other.list().leader() == found.list().leader();
    }

    /** Sends one try. Any thread may call. */
    void send(Attempt<?> attempt, long tryNanos) {
        Call call = new Call(attempt, new CompletableFuture<>(), tryNanos);
        open.put(attempt.number(), call);
        if (retired) {
            end(call, new Failure(Failure.Kind.NO_LEADER, RawNode.NONE, found.address() + ": it no longer leads"));
            return;
        }
        long leftNanos = tryNanos + attempt.deadlineNanos() - attempt.tryDeadlineNanos();
        LeaderTask<?> task = attempt.task();
        // Without relaying, a member of any version says at once that it no longer leads.
        byte[] request = TaskCodec.request(task, relays, Attempt.lessMargin(leftNanos));
        CompletableFuture<byte[]> sent = Calls.send(
                caller, found.clusterId(), found.address(), task.kind(), request, Duration.ofNanos(leftNanos));
        var unused = call.abandoned.whenComplete((answer, error) -> sent.cancel(false));
        unused = sent.whenComplete((answer, error) -> {
            if (!open.remove(attempt.number(), call)) {
                return;
            }
            long leader = found.list().leader();
            if (error == null) {
                delivered = true;
                noteFailure(attempt, answer);
                attempt.answered(answer, leader);
            } else {
                Failure failure = Calls.leaderFailure(error, leader);
                noteFailure(attempt, failure);
                attempt.failed(failure);
            }
        });
    }

    private void noteFailure(Attempt<?> attempt, byte[] answer) {
        try {
            Failure failure = TaskCodec.isNullResult(answer) ? null : TaskCodec.readFailure(new ByteReader(answer));
            if (failure != null) {
                noteFailure(attempt, failure);
            }
        } catch (MalformedException e) {
            // The attempt reads the same bytes, and reports it.
        }
    }

    private void noteFailure(Attempt<?> attempt, Failure failure) {
        if (failure.certainty() == Failure.Certainty.UNKNOWN) {
            route.inDoubt(attempt, found.clusterId());
        }
        switch (failure.kind()) {
            case NOT_LEADER, NO_LEADER, STOPPED -> retire();
            default -> {}
        }
    }

    private void end(Call call, Failure failure) {
        if (open.remove(call.attempt.number(), call)) {
            call.abandoned.cancel(false);
            noteFailure(call.attempt, failure);
            call.attempt.failed(failure);
        }
    }

    /** Ends all open calls, because the client is closed. Any thread may call. */
    void close() {
        retire();
        Failure failure = new Failure(
                Failure.Kind.UNKNOWN, found.list().leader(), "the client was closed before the answer came");
        open.values().forEach(call -> end(call, failure));
    }

    /** Notes a sign of life. Called on the worker. */
    void heard() {
        heardTick = ticks;
        silent = false;
    }

    /** Watches the member until it is retired and has no open calls. */
    void watch() {
        route.schedule(this::tick, TICK_NANOS);
    }

    private void tick() {
        ticks++;
        if (delivered) {
            delivered = false;
            usedTick = ticks;
            stalledTicks = 0;
            heard();
        } else if (!open.isEmpty()) {
            usedTick = ticks;
            stalledTicks++;
        } else {
            stalledTicks = 0;
        }
        if (ticks - usedTick > IDLE_TICKS) {
            retire();
        }
        if (retired && open.isEmpty()) {
            route.forget(this);
            return;
        }
        watch();
        long silentTicks = ticks - heardTick;
        silent = silentTicks >= 2 * PING_TICKS;
        boolean refresh = ticks % REFRESH_TICKS == 0;
        if (silentTicks >= PING_TICKS || refresh) {
            ping();
        }
        if (stalledTicks > 1) {
            repeatStalledCalls(silentTicks * TICK_NANOS);
        }
        if (stalledTicks > 1 || (refresh && relays)) {
            route.question(this);
        }
    }

    private void repeatStalledCalls(long silentNanos) {
        boolean replaced = route.hasOtherLeaderThan(this);
        for (Call call : open.values()) {
            boolean hopeless = replaced || silentNanos >= call.patienceNanos;
            if (hopeless && call.attempt.task().isIdempotent()) {
                end(
                        call,
                        new Failure(
                                Failure.Kind.TIMED_OUT,
                                found.list().leader(),
                                found.address() + ": no answer in time"));
            }
        }
    }

    private void ping() {
        if (pinging) {
            return;
        }
        pinging = true;
        var unused = Calls.members(caller, found.clusterId(), found.address(), PING)
                .whenComplete((list, error) -> route.schedule(
                        () -> {
                            pinging = false;
                            if (error == null) {
                                heard();
                                Answer answer = new Answer(found.clusterId(), found.address(), list);
                                if (!route.cluster().accept(answer) || !hasSameLeader(answer)) {
                                    retire();
                                }
                            } else if (stalledTicks == 0 && Calls.is(CallException.Kind.OVERLOADED, error)) {
                                // With stalled calls, the refusal may come from this client's own limit instead.
                                heard();
                            }
                        },
                        0));
    }
}
