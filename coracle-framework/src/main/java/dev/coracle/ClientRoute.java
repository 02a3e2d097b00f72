package dev.coracle;

import dev.coracle.ByteReader.MalformedException;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The way to the leader from a process that is no member. Any member says which one leads; requests go there directly, or by
 * way of the member that answered where the leader's own address cannot be reached from here.
 */
final class ClientRoute extends Route {
    /** How long a member may take to say which one leads. */
    private static final long QUESTION_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** How old the answer may be: a member that leads no more passes requests on, which costs another way. */
    private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** How long a try takes that may be repeated, so that a member that does not answer costs a part of the time only. */
    private static final long FIRST_TRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * Where requests go.
     *
     * @param address of the leader, or of a member that passes requests on
     * @param leader the leader's id
     * @param sinceNanos when a member said so
     */
    private record Target(String address, long leader, long sinceNanos) {}

    /** How long another member passes requests on to a leader whose address did not answer. */
    private static final long DETOUR_NANOS = TimeUnit.MINUTES.toNanos(1);

    private record Silence(String address, long sinceNanos) {}

    private final List<String> given;
    private final Clock clock;
    private final Caller caller;
    private final World.Worker worker;
    private final AtomicBoolean searching = new AtomicBoolean();
    private volatile boolean closed;
    private volatile @Nullable Target target;
    private volatile MemberList members = new MemberList(RawNode.NONE, List.of());

    /** What the last search found in the place of a leader. */
    private volatile Failure notFound = new Failure(
            Failure.Kind.NO_LEADER, RawNode.NONE, "no member has answered yet that was asked which one leads");

    /** Whether all members of this search have refused the certificate. */
    private volatile boolean refused;

    /** The address that did not answer last, and when. */
    private volatile Silence silence = new Silence("", 0);

    ClientRoute(List<String> given, Clock clock, Caller caller, World.Worker worker) {
        this.given = given;
        this.clock = clock;
        this.caller = caller;
        this.worker = worker;
    }

    MemberList members() {
        return members;
    }

    void close() {
        closed = true;
        parked().forEach(attempt -> attempt.stop(notRunning()));
        overruns().check();
        worker.close();
        caller.close();
    }

    @Override
    long nanoTime() {
        return clock.nanoTime();
    }

    @Override
    long firstTryNanos() {
        return FIRST_TRY_NANOS;
    }

    @Override
    void schedule(Runnable task, long delayNanos) {
        worker.schedule(task, delayNanos);
    }

    @Override
    boolean hasStopped() {
        return closed;
    }

    @Override
    Failure notRunning() {
        return new Failure(Failure.Kind.STOPPED, RawNode.NONE, "the client was closed");
    }

    @Override
    boolean knowsLeader(long expected) {
        Target known = target;
        return known != null && known.leader == expected;
    }

    @Override
    <T extends @Nullable Object> void send(Attempt<T> attempt, long leftNanos) {
        Target known = target;
        if (known == null) {
            // It is woken by the end of the search.
            attempt.failed(notFound);
            search();
            return;
        }
        if (nanoTime() - known.sinceNanos > FRESH_NANOS) {
            search();
        }
        LeaderTask<T> task = attempt.task();
        byte[] request = Wire.request(task, true, Attempt.lessMargin(leftNanos));
        try {
            var unused = caller.call(known.address, task.kind(), request, Duration.ofNanos(leftNanos))
                    .whenComplete((answer, trouble) -> {
                        if (trouble == null) {
                            attempt.answered(answer, known.leader);
                            return;
                        }
                        Failure failure = Wire.failure(trouble, known.leader);
                        if (failure.certainty() != Failure.Certainty.NOT_DONE) {
                            lost(known);
                        }
                        attempt.failed(failure);
                    });
        } catch (IllegalArgumentException e) {
            lost(known);
            attempt.failed(new Failure(Failure.Kind.NO_LEADER, known.leader, String.valueOf(e.getMessage())));
        }
    }

    /** A member did not answer: the next request looks for the leader again. */
    private void lost(Target known) {
        silence = new Silence(known.address, nanoTime());
        Target now = target;
        if (now != null && now.address.equals(known.address)) {
            target = null;
        }
    }

    // ---- the search

    private void search() {
        if (!closed && searching.compareAndSet(false, true)) {
            // The members that are known first: the given addresses may have been those of others since.
            Set<String> addresses = new LinkedHashSet<>();
            members.members().forEach(member -> addresses.add(member.address()));
            addresses.addAll(given);
            addresses.remove("");
            List<String> order = new ArrayList<>(addresses);
            if (order.remove(silence.address)) {
                order.add(silence.address);
            }
            refused = true;
            ask(order, 0);
        }
    }

    private void ask(List<String> addresses, int position) {
        if (position == addresses.size()) {
            endSearch();
            if (refused) {
                // Those that wait end at once, and not with their deadlines: somebody has to change a certificate.
                Failure refusal = LeaderTask.refused(notFound.text());
                parked().forEach(attempt -> attempt.stop(refusal));
            }
            return;
        }
        String address = addresses.get(position);
        try {
            var unused = caller.call(address, CallKind.MEMBERS, new byte[0], Duration.ofNanos(QUESTION_NANOS))
                    .whenComplete((answer, trouble) -> worker.execute(() -> {
                        if (!take(address, answer, trouble)) {
                            ask(addresses, position + 1);
                        }
                    }));
        } catch (IllegalArgumentException e) {
            notFound = new Failure(Failure.Kind.NO_LEADER, RawNode.NONE, address + ": " + e.getMessage());
            ask(addresses, position + 1);
        }
    }

    /** Takes a member's answer; false if the next one must be asked. */
    private boolean take(String address, byte @Nullable [] answer, @Nullable Throwable trouble) {
        if (answer == null) {
            String text = trouble == null
                    ? address + ": no answer"
                    : Wire.failure(trouble, RawNode.NONE).text();
            notFound = new Failure(Failure.Kind.NO_LEADER, RawNode.NONE, text);
            refused &= trouble != null && Wire.isUntrusted(trouble);
            return false;
        }
        refused = false;
        MemberList found;
        try {
            found = MemberList.decode(answer);
        } catch (MalformedException e) {
            notFound = new Failure(
                    Failure.Kind.NO_LEADER, RawNode.NONE, address + ": the answer cannot be read: " + e.getMessage());
            return false;
        }
        String leader = found.leaderAddress();
        if (leader.isEmpty()) {
            notFound = new Failure(Failure.Kind.NO_LEADER, RawNode.NONE, address + ": no leader is known there");
            return false;
        }
        members = found;
        long now = nanoTime();
        boolean silent = leader.equals(silence.address) && now - silence.sinceNanos < DETOUR_NANOS;
        target = new Target(silent ? address : leader, found.leader(), now);
        endSearch();
        return true;
    }

    private void endSearch() {
        searching.set(false);
        if (target != null) {
            wakeAll();
        }
    }
}
