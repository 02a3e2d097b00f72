package dev.coracle.internal.requests.route;

import dev.coracle.internal.requests.command.QueryTask;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.LeaderTaskCodec;
import dev.coracle.internal.requests.retry.LeaderTaskSender;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.route.UnansweredCallPolicy.Contact;
import dev.coracle.internal.requests.route.UnansweredCallPolicy.Request;
import dev.coracle.internal.requests.route.UnansweredCallPolicy.Verdict;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of a request: a single call to one member. The call's timeout is all of the request's remaining time, and
 * {@link UnansweredCallPolicy} decides whether to abandon the call earlier. With a shorter timeout, a busy leader would
 * give up early and respond that it is overloaded. That error is not retried, so the request would fail needlessly.
 */
final class InFlightCall extends PendingCalls.Call {
    /**
     * How long a member's report that it is running a slow query stays valid. An identical query that is sent within
     * this time is treated as slow too, because the member may still be running the first one.
     */
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * Identifies a member that a query may have crashed, because the member failed without responding. A leader is
     * identified by its ID, and a follower that relayed the query by its address.
     */
    record Suspect(long leader, String relay) {
        static Suspect leader(long leader) {
            return new Suspect(leader, "");
        }
    }

    private final RemoteRequestRouter route;
    private final RetryingRequest<?> attempt;
    private final RequestDestination destination;
    private final RequestTargetMember target;
    private final long sentNanos;

    /** The request's task in the form in which this attempt sends it. */
    private final LeaderTask<?> sentTask;

    /** How long the called member may be unresponsive before this attempt times out, in nanoseconds. */
    private final long tryNanos;

    /** The future of the network call, or null until the request has been handed to the transport. */
    private volatile @Nullable CompletableFuture<byte[]> sent;

    /**
     * Whether the attempt has been abandoned. The abandoning thread sets this flag and then reads {@link #sent}, and
     * the sending thread does the reverse, so at least one of them cancels the call.
     */
    private volatile boolean abandoned;

    InFlightCall(
            RemoteRequestRouter route,
            RetryingRequest<?> attempt,
            RequestDestination destination,
            long sentNanos,
            long tryNanos) {
        super(route.sender.codecs());
        this.route = route;
        this.attempt = attempt;
        this.destination = destination;
        this.sentNanos = sentNanos;
        this.tryNanos = tryNanos;
        target = destination.target();
        sentTask = route.terms.attach(attempt.task(), destination);
    }

    long number() {
        return attempt.number();
    }

    void send() {
        MonitoredPeer peer = target.peer;
        peer.pending.add(this);
        var unused = peer.isUp(sentNanos);
        if (route.hasStopped()) {
            if (maybeEnd()) {
                attempt.failed(route.notRunning());
            }
            return;
        }
        long leftNanos = attempt.deadlineNanos() - sentNanos;
        // Allow forwarding only if the receiver was deliberately chosen as a relay. A receiver that was mistaken for
        // the leader must instead respond with NOT_LEADER immediately, which all releases do if forwarding is off.
        boolean relays = destination.relays();
        attempt.onLeader(destination.leader());
        CompletableFuture<byte[]> call;
        if (sentTask instanceof LeaderAttributesTask attributes) {
            call = attributes.send(destination, leftNanos);
        } else if (destination.servesOwnState()) {
            call = LeaderTaskSender.sendForOwnState(target.caller, target.clusterId, peer.address, sentTask, leftNanos);
        } else if (target.equals(peer.root())) {
            call = LeaderTaskSender.send(target.caller, target.clusterId, peer.address, sentTask, relays, leftNanos);
        } else {
            call = LeaderTaskSender.sendToHost(
                    target.caller, target.clusterId, peer.address, sentTask, relays, leftNanos);
        }
        sent = call;
        if (abandoned) {
            call.cancel(false);
        }
        expect(call);
    }

    /** Removes this call from the pending set. Returns true for exactly one caller, which must report the outcome. */
    private boolean maybeEnd() {
        boolean first = target.peer.pending.remove(this);
        if (first) {
            route.limit.calls().release(RemoteRequestRouter.Limit.CALL_UNITS);
        }
        return first;
    }

    // ---- responses and errors

    @Override
    protected void onReply(byte[] bytes) {
        target.peer.onReply();
        if (!maybeEnd()) {
            return;
        }
        boolean slow = isSlow();
        LeaderTaskCodec.Relayed wrapper = LeaderTaskCodec.Relayed.decode(bytes);
        byte[] reply = wrapper == null ? bytes : wrapper.reply();
        Failure failure = LeaderTaskCodec.failureIn(reply);
        if (slow
                && failure != null
                && (failure.kind() == Failure.Kind.TIMED_OUT || failure.kind() == Failure.Kind.OVERLOADED)) {
            // Do not retry a slow query that timed out, because it would keep the next leader busy too.
            attempt.giveUp(failure);
            return;
        } else if (slow) {
            target.report = null;
        }
        if (failure == null) {
            if (wrapper != null) {
                attempt.onLeader(wrapper.leader());
            }
            destination.onSuccess(wrapper == null ? RawNode.NONE : wrapper.leader());
        } else if (destination.relays() && failure.kind() == Failure.Kind.UNKNOWN) {
            // The follower that forwarded the request got no response from the leader, so the request may have crashed
            // the leader. Take that leader's ID from the follower's response, because this client's view may be
            // outdated.
            onFailure(failure, Suspect.leader(destination.leaderOf(failure.leader())));
            return;
        } else if (mayHaveStartedStale(failure)) {
            learnFrom(failure);
            attempt.giveUp(failure);
            return;
        } else {
            learnFrom(failure);
        }
        route.results.decode(attempt, reply, destination.leader());
    }

    @Override
    protected void onError(Throwable error) {
        if (!maybeEnd()) {
            return;
        }
        target.peer.onFailedCall(error);
        onFailure(destination.failureOf(error), suspect(Contact.BROKEN));
    }

    private void onFailure(Failure failure, Suspect suspect) {
        learnFrom(failure);
        if (mayHaveStartedStale(failure)) {
            attempt.giveUp(failure);
        } else if (failure.kind() == Failure.Kind.UNKNOWN) {
            Request request = request();
            follow(decide(request, Contact.BROKEN, suspect), request, Contact.BROKEN, suspect, failure);
        } else {
            attempt.failed(failure);
        }
    }

    /** A stale query that may have started is never retried, because it could hang or crash every member in turn. */
    private boolean mayHaveStartedStale(Failure failure) {
        return route.servesStaleQueries()
                && sentTask.isRepeatedAsQuery()
                && (failure.certainty() == Failure.Certainty.UNKNOWN || failure.kind() == Failure.Kind.STOPPED);
    }

    private void learnFrom(Failure failure) {
        LeaderTask<?> task = attempt.task();
        if (failure.certainty() == Failure.Certainty.UNKNOWN && task.isIdempotent() && !task.isReadOnly()) {
            route.unknownIn.put(attempt, target.peer.clusterId);
        }
        switch (failure.kind()) {
            case NOT_LEADER, NO_LEADER, STOPPED -> destination.onRefusal(failure);
            default -> {}
        }
    }

    // ---- calls without a response

    /**
     * Returns whether this call has waited so long that the timer should decide whether to keep waiting. A long poll is
     * expected to wait, so it is not overdue while its destination is still the reachable leader.
     */
    boolean isOverdue(long nowNanos) {
        return isExpired(nowNanos)
                || (nowNanos - sentNanos >= MonitoredPeer.TICK_NANOS
                        && !(attempt.task().mayWait() && destination.isCurrent()));
    }

    /**
     * Returns whether a call to the local process has passed its deadline. Remote calls are left to the transport,
     * which enforces their deadlines and knows whether they were sent.
     */
    private boolean isExpired(long nowNanos) {
        return target.peer.isLocal() && nowNanos - attempt.deadlineNanos() >= 0;
    }

    /**
     * Decides whether to keep waiting for the response, retry, or fail. Called by the timer on every tick while the
     * response is overdue.
     */
    void check(long nowNanos) {
        if (isExpired(nowNanos)) {
            abandon(Failure.Kind.TIMED_OUT, "the state machine did not answer in time", attempt::failed);
            return;
        }
        if (attempt.task().isRepeatedAsQuery() && !destination.relays()) {
            target.ask();
        }
        if (nowNanos - sentNanos < MonitoredPeer.PING_TICKS * MonitoredPeer.TICK_NANOS) {
            return;
        }
        destination.onOverdue();
        Request request = request();
        Contact contact = contact();
        Suspect suspect = suspect(contact);
        Verdict verdict = decide(request, contact, suspect);
        if (verdict != Verdict.WAIT) {
            abandon(
                    Failure.Kind.TIMED_OUT,
                    where() + ": no answer in time",
                    failure -> follow(verdict, request, contact, suspect, failure));
        }
    }

    private Request request() {
        if (attempt.task().isRepeatedAsQuery()) {
            return isSlow() ? Request.SLOW_QUERY : Request.QUERY;
        }
        return attempt.task().isIdempotent() ? Request.IDEMPOTENT : Request.ONCE;
    }

    /**
     * Returns whether the target member has recently reported that it is busy with this query. If the query crashed the
     * member, there may be no such report.
     */
    private boolean isSlow() {
        RequestTargetMember.Report report = target.report;
        return report != null
                && report.list().slowQuery() != 0
                && sentNanos - report.askedNanos() < RECENT_NANOS
                && attempt.task().isSlowAt(report.list());
    }

    private Contact contact() {
        long silentNanos = target.peer.silentNanos();
        RequestTargetMember.Report report = target.report;
        if (silentNanos > 0) {
            return silentNanos >= tryNanos ? Contact.LONG_SILENT : Contact.SILENT;
        } else if (destination.relays()) {
            return Contact.RELAYS;
        } else if (report == null || report.askedNanos() - sentNanos <= 0) {
            return Contact.LEADS;
        } else if (destination.leads(report.list())) {
            return Contact.LEADS;
        }
        if (destination.isCurrent()) {
            destination.onRefusal(new Failure(
                    Failure.Kind.NOT_LEADER, report.list().leader(), where() + ": it is no longer the leader"));
        }
        return Contact.DEPOSED;
    }

    /**
     * Returns the member that this query may have crashed or hung. Normally that is the leader. If a follower relayed
     * the query and then failed, this method returns the follower, which may have become the leader and run the query
     * itself.
     */
    private Suspect suspect(Contact contact) {
        return destination.relays() && contact != Contact.RELAYS
                ? new Suspect(RawNode.NONE, target.peer.address)
                : Suspect.leader(destination.leader());
    }

    private Verdict decide(Request request, Contact contact, Suspect suspect) {
        boolean mayBeLost = route.sender.repeatsLostQueries()
                && route.lostAt.getOrDefault(attempt, suspect).equals(suspect);
        return UnansweredCallPolicy.decide(request, contact, destination.isReplaced(), mayBeLost);
    }

    private void follow(Verdict verdict, Request request, Contact contact, Suspect suspect, Failure failure) {
        if (mayHaveStartedStale(failure)) {
            attempt.giveUp(failure);
        } else if (verdict == Verdict.REPEAT) {
            if (request == Request.QUERY && contact != Contact.DEPOSED) {
                route.lostAt.put(attempt, suspect);
            }
            attempt.failed(failure);
        } else if (request == Request.SLOW_QUERY && attempt.task().isReadOnly()) {
            attempt.giveUp(QueryTask.notRepeated("was keeping " + where() + " busy when that member failed"));
        } else if (request == Request.QUERY) {
            String what = attempt.task().isReadOnly() ? "query" : "call";
            String reason = route.sender.repeatsLostQueries()
                    ? "two leaders have failed while processing the " + what + ", which may be the cause"
                    : "the leader has failed while processing the " + what + ", and repeatLostQueries is off";
            attempt.giveUp(new Failure(failure.kind(), failure.leader(), reason + ": " + failure.text()));
        } else {
            attempt.giveUp(failure);
        }
    }

    private String where() {
        return target.peer.isLocal() ? "this process" : target.peer.address;
    }

    /** Abandons the call with an unknown outcome because the sender has stopped. */
    void close() {
        abandon(Failure.Kind.UNKNOWN, route.notRunning().text() + " before the reply arrived", attempt::failed);
    }

    private void abandon(Failure.Kind kind, String text, Consumer<Failure> report) {
        if (!maybeEnd()) {
            return;
        }
        abandoned = true;
        CompletableFuture<byte[]> call = sent;
        if (call != null) {
            call.cancel(false);
        }
        Failure failure = new Failure(kind, destination.leader(), text);
        learnFrom(failure);
        report.accept(failure);
    }
}
