package dev.coracle;

import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A member's own way to the leader: itself, or the member that it follows. */
final class MemberRoute extends Route {
    private final Engine<?, ?, ?> engine;

    MemberRoute(Engine<?, ?, ?> engine) {
        this.engine = engine;
    }

    @Override
    long nanoTime() {
        return engine.nanoTime();
    }

    @Override
    long firstTryNanos() {
        return 2 * engine.electionNanos();
    }

    @Override
    void schedule(Runnable task, long delayNanos) {
        engine.timer().schedule(task, delayNanos);
    }

    @Override
    boolean hasStopped() {
        return engine.hasStopped();
    }

    @Override
    Failure notRunning() {
        return engine.notRunning();
    }

    @Override
    boolean knowsLeader(long expected) {
        return engine.leader() == expected && expected != engine.id();
    }

    @Override
    <T extends @Nullable Object> void send(Attempt<T> attempt, long leftNanos) {
        LocalNode local = engine.local();
        if (local == null) {
            attempt.failed(notRunning());
            return;
        }
        RaftNode node = local.node();
        long leader = node.view().leader();
        if (leader == node.id() || leader == RawNode.NONE) {
            // Without a leader the node keeps it until there is one.
            attempt.task().perform(local, attempt.tryDeadlineNanos(), attempt);
        } else {
            forward(attempt, local, leader, leftNanos);
        }
    }

    /**
     * Passes the request of a client or joiner to the leader, once, and returns the answer in the format of {@link Wire}. The
     * sender repeats it if need be: unlike this member, which may be cut off, it can turn to another one.
     */
    CompletableFuture<byte[]> relay(LeaderTask<?> task, LocalNode local, long leftNanos) {
        long leader = engine.leader();
        String address = leader == RawNode.NONE ? null : engine.contacts().addressOf(leader);
        if (address == null) {
            return CompletableFuture.completedFuture(Wire.failure(
                    new Failure(Failure.Kind.NO_LEADER, leader, Member.nameOf(engine.id()) + " knows no leader")));
        }
        byte[] request = Wire.request(task, false, Attempt.lessMargin(leftNanos));
        return Calls.send(local.caller(), 0, address, task.kind(), request, Duration.ofNanos(leftNanos))
                .exceptionally(trouble -> Wire.failure(Calls.leaderFailure(trouble, leader)));
    }

    private <T extends @Nullable Object> void forward(
            Attempt<T> attempt, LocalNode local, long leader, long leftNanos) {
        String address = engine.contacts().addressOf(leader);
        if (address == null) {
            attempt.failed(new Failure(
                    Failure.Kind.NO_LEADER, leader, "the address of " + Member.nameOf(leader) + " is not known yet"));
            return;
        }
        LeaderTask<T> task = attempt.task();
        RaftifyLeader raftify = engine.protocol().raftifyLeader(leader, address);
        if (raftify != null) {
            task.performAt(raftify, attempt.deadlineNanos(), attempt);
            return;
        }
        byte[] request = Wire.request(task, false, Attempt.lessMargin(leftNanos));
        try {
            var unused = local.caller()
                    .call(address, task.kind(), request, Duration.ofNanos(leftNanos))
                    .whenComplete((answer, trouble) -> {
                        if (trouble != null && engine.protocol().isRaftify(trouble, address)) {
                            attempt.begin();
                        } else if (trouble != null) {
                            attempt.failed(Calls.leaderFailure(trouble, leader));
                        } else {
                            attempt.answered(answer, leader);
                        }
                    });
        } catch (IllegalArgumentException e) {
            attempt.failed(new Failure(Failure.Kind.NO_LEADER, leader, String.valueOf(e.getMessage())));
        }
    }
}
