package dev.coracle;

import dev.coracle.node.Disk;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.raft.Check;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Status;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** What this member can be asked for, whoever leads: its state, and to lead no more. */
final class MemberRequests {
    private final Engine<?, ?, ?> engine;
    private final Disk disk;

    MemberRequests(Engine<?, ?, ?> engine, Disk disk) {
        this.engine = engine;
        this.disk = disk;
    }

    /** What this member says of itself. Asks the system about the disk. */
    MemberReport report(RaftStatus status) {
        Module module = Raft.class.getModule();
        String version = module.isNamed()
                ? module.getDescriptor().rawVersion().orElse("")
                : Objects.requireNonNullElse(Raft.class.getPackage().getImplementationVersion(), "");
        Member self = status.members().stream()
                .filter(member -> member.id() == engine.id())
                .findFirst()
                .orElseGet(() -> Member.voter(engine.id(), engine.file().address()));
        return MemberReport.of(self, status, version, engine.leaderFor(), usableBytes());
    }

    /** How much room the disk has, or -1 if that is not known. */
    private long usableBytes() {
        try {
            return engine.settings().inMemory
                    ? -1
                    : disk.usableSpace(engine.directory().path());
        } catch (IOException e) {
            return -1;
        }
    }

    /** Asks the node for all that it knows about itself. */
    void status(long deadlineNanos, Reply<RaftStatus> reply) {
        RaftNode running = engine.node();
        if (running == null) {
            reply.failed(engine.notRunning());
            return;
        }
        running.status(deadlineNanos, LeaderTask.onDone(reply, status -> {
            Status raft = status.raft();
            reply.done(new RaftStatus(
                    engine.id(),
                    raft.softState().role(),
                    raft.hardState().term(),
                    raft.hardState().vote(),
                    raft.softState().leader(),
                    raft.hardState().commit(),
                    raft.applied(),
                    status.firstIndex(),
                    status.lastIndex(),
                    status.snapshot().index(),
                    status.syncs(),
                    raft.configuration(),
                    raft.progress(),
                    engine.members(),
                    Stream.of(
                                    engine.secondCluster().warnings(),
                                    engine.protocol().warnings(),
                                    status.warnings())
                            .flatMap(List::stream)
                            .toList(),
                    engine.events().activity(status)));
        }));
    }

    /** Gives leadership up if this node leads in a term. */
    void stepDown(long term, long deadlineNanos, Reply<Done> reply) {
        RaftNode running = engine.node();
        if (running == null) {
            reply.failed(engine.notRunning());
            return;
        }
        running.stepDown(term, deadlineNanos, new Reply<>() {
            @Override
            public void done(Long next) {
                reply.done(Done.DONE);
            }

            @Override
            public void failed(Failure failure) {
                reply.failed(
                        failure.kind() == Failure.Kind.NOT_LEADER
                                ? LeaderTask.refused("term: " + Member.nameOf(engine.id()) + " does not lead in term "
                                        + Long.toUnsignedString(term))
                                : failure);
            }
        });
    }

    /** Reads this member's state once it has applied an index. */
    void readAt(long index, long deadlineNanos, Reply<Long> reply) {
        RaftNode running = engine.node();
        if (running == null) {
            reply.failed(engine.notRunning());
        } else {
            running.readAt(index, deadlineNanos, reply);
        }
    }

    /**
     * Gives leadership to another voter, if this node leads and one takes it within an election timeout. Returns when that
     * is decided, so that whoever stops the node next leaves a cluster that has a leader.
     */
    void handOver() {
        LocalNode local = engine.local();
        ConfState configuration = engine.replica().membership().configuration();
        boolean alone = configuration.voters().size() <= 1 && !configuration.isJoint();
        if (local == null || engine.hasStopped() || alone || local.node().view().leader() != engine.id()) {
            return;
        }
        CompletableFuture<Failure> decided = new CompletableFuture<>();
        long nanos = Math.min(
                engine.electionNanos(), engine.settings().requestTimeout.toNanos());
        local.handOver(configuration.voters(), engine.nanoTime() + nanos, new Reply<Done>() {
            @Override
            public void done(Done nothing) {
                throw Check.unreachable("a hand-over ends in the news of who leads");
            }

            @Override
            public void failed(Failure news) {
                decided.complete(news);
            }
        });
        engine.awaitWhoeverInterrupts(decided);
        Failure news = decided.join();
        if (news.kind() == Failure.Kind.NOT_LEADER) {
            Engine.LOG.info("{} has handed over to {}", Member.nameOf(engine.id()), Member.nameOf(news.leader()));
        } else {
            Engine.LOG.info("{} has not handed over: {}", Member.nameOf(engine.id()), news.text());
        }
    }
}
