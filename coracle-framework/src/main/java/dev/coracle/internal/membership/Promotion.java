package dev.coracle.internal.membership;

import dev.coracle.World;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.local.Contacts;
import dev.coracle.internal.local.Lifecycle;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.LeaderTask;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.Replica;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.StorageException;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfState;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a member that has joined to vote a voter. It joins as a learner, which costs the cluster no majority, and asks the
 * leader for its vote when it has caught up: again and again, also after a restart and under other leaders, until its own
 * log says that it votes. The directory remembers that until then.
 */
public final class Promotion {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private final NodeSlot node;
    private final Replica<?, ?> replica;
    private final Route route;
    private final Lifecycle lifecycle;
    private final World.Worker worker;
    private final Timing timing;
    private final DataDirectory directory;
    private final AtomicBoolean asking = new AtomicBoolean();
    private final CompletableFuture<Done> promoted = new CompletableFuture<>();

    /** How long this member is a learner before it asks. */
    private final long delayNanos;

    /** Why the last request failed. Written by the worker. */
    private volatile String reason = "it is catching up with the leader";

    public Promotion(
            NodeSlot node,
            Replica<?, ?> replica,
            Route route,
            Lifecycle lifecycle,
            World.Worker worker,
            Timing timing,
            DataDirectory directory,
            long delayNanos) {
        this.node = node;
        this.replica = replica;
        this.route = route;
        this.lifecycle = lifecycle;
        this.worker = worker;
        this.timing = timing;
        this.directory = directory;
        this.delayNanos = delayNanos;
    }

    /** Done when this member's own log says that it votes, or the leader says that only other members hold that up. */
    public CompletableFuture<Done> promoted() {
        return promoted;
    }

    /** What this member's vote waits for; empty if it awaits none. */
    public List<String> warnings() {
        return isWaiting() ? List.of(warning()) : List.of();
    }

    private String warning() {
        return Ids.nameOf(node.id()) + " does not vote yet: " + reason;
    }

    private boolean isWaiting() {
        return replica.membership().configuration().learners().contains(node.id()) && directory.awaitsVote();
    }

    /** Takes notice of the members as they are now. The applier's. */
    public void membershipChanged(ConfState configuration) {
        if (!directory.awaitsVote()) {
            return;
        }
        if (configuration.voters().contains(node.id())) {
            worker.execute(this::end);
        } else {
            worker.schedule(this::ask, delayNanos);
        }
    }

    private void end() {
        try {
            directory.setAwaitsVote(false);
            promoted.complete(Done.DONE);
        } catch (StorageException e) {
            lifecycle.fail(e);
        }
    }

    private void ask() {
        RaftNode running = node.get();
        if (running == null || node.hasStopped() || !isWaiting()) {
            return;
        }
        if (asking.compareAndSet(false, true)) {
            // A linearizable read is answered when this member has applied all that the leader had committed.
            running.read(timing.requestDeadlineNanos(), new Reply<>() {
                @Override
                public void done(Long index) {
                    request();
                }

                @Override
                public void failed(Failure failure) {
                    askAgain(failure);
                }
            });
        }
    }

    private void request() {
        LeaderTask<List<Long>> task = new ChangeMembersTask(
                List.of(directory.member().address()),
                List.of(new ConfChangeSingle(ConfChangeType.ADD_NODE, node.id())));
        new Attempt<>(route, task, timing.requestDeadlineNanos(), new Reply<>() {
                    @Override
                    public void done(List<Long> ids) {
                        asking.set(false);
                    }

                    @Override
                    public void failed(Failure failure) {
                        askAgain(failure);
                    }
                })
                .begin();
    }

    private void askAgain(Failure failure) {
        worker.execute(() -> {
            asking.set(false);
            boolean news = !Contacts.withoutSilence(failure.text()).equals(Contacts.withoutSilence(reason));
            reason = failure.text();
            if (news && isWaiting() && !node.hasStopped()) {
                LOG.warn("{}", warning());
            }
            if (reason.contains(MajorityCheck.WAITS_FOR_OTHERS)) {
                promoted.complete(Done.DONE);
            }
            worker.schedule(this::ask, timing.electionNanos());
        });
    }
}
