package dev.coracle;

import dev.coracle.node.Failure;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.Reply;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Bootstrap;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Our own: the log says who is a member, with which directory, and where it listens. */
final class NativeMembership implements MembershipProtocol {
    private final Engine<?, ?, ?> engine;
    private final Promotion promotion;
    private final AtomicBoolean announcing = new AtomicBoolean();

    NativeMembership(Engine<?, ?, ?> engine) {
        this.engine = engine;
        this.promotion = new Promotion(engine, engine.directory(), 0);
    }

    @Override
    public Replica.Membership firstMembership(ClusterFile file) {
        return Replica.Membership.NONE;
    }

    @Override
    public boolean needsConfirmation(ClusterFile file) {
        return file.state() == ClusterFile.State.NEW && file.firstMembers().size() > 1;
    }

    @Override
    public void configure(NodeConfig.Builder config, ClusterFile file) {
        Replica<?, ?> replica = engine.replica();
        config.bootstrap(bootstrap(file))
                .shareCommit(true)
                .heartbeatNotes(new HashCheck(replica.hash(), engine::id, replica::membership));
    }

    private static List<Bootstrap.Peer> bootstrap(ClusterFile file) {
        List<Bootstrap.Peer> bootstrap = new ArrayList<>();
        boolean alone = file.firstMembers().size() == 1;
        for (boolean learner : new boolean[] {false, true}) {
            for (Member first : file.firstMembers()) {
                if ((first.role() == Member.Role.LEARNER) == learner) {
                    // All first members must write the same entry, and none knows the others' directories.
                    MemberTable.Known known = alone
                            ? new MemberTable.Known(file.address(), file.incarnation())
                            : new MemberTable.Known(first.address(), 0);
                    bootstrap.add(new Bootstrap.Peer(first.id(), MemberContext.encode(known), learner));
                }
            }
        }
        return bootstrap;
    }

    @Override
    public CompletableFuture<Done> join(ClusterFile file, List<String> addresses, long deadlineNanos)
            throws StorageException {
        // Before the cluster hears of it: no crash must leave a learner that was to vote and has forgotten it.
        engine.directory().setAwaitsVote(!engine.settings().learner);
        return relay(new Join(file.id(), file.address(), file.incarnation()), addresses, deadlineNanos);
    }

    @Override
    public CompletableFuture<Done> promoted() {
        return engine.settings().learner ? CompletableFuture.completedFuture(Done.DONE) : promotion.promoted();
    }

    @Override
    public List<String> warnings() {
        return promotion.warnings();
    }

    @Override
    public void start() {
        new LeaderSearch(engine, engine.settings().namedAddresses()).watch();
    }

    @Override
    public void membershipChanged() {
        promotion.membershipChanged(engine.replica().membership().configuration());
    }

    private CompletableFuture<Done> relay(LeaderTask<Done> task, List<String> addresses, long deadlineNanos) {
        return RelayedRequest.begin(engine.network(), engine.worker(), engine.clock(), addresses, task, deadlineNanos);
    }

    @Override
    public void announce() {
        ClusterFile file = engine.file();
        MemberTable.Known known = engine.replica().membership().table().member(engine.id());
        if (known == null || engine.node() == null || engine.hasStopped()) {
            return;
        }
        MemberTable.Known own = new MemberTable.Known(file.address(), file.incarnation());
        if (own.equals(known) || !announcing.compareAndSet(false, true)) {
            return;
        }
        long deadlineNanos = engine.requestDeadlineNanos();
        LeaderTask<Done> task = new MemberTasks.Announce(engine.id(), own.address(), own.incarnation());
        List<String> others = engine.contacts().others();
        if (engine.leader() == engine.id() || others.isEmpty()) {
            new Attempt<>(engine.route(), task, deadlineNanos, new Reply<>() {
                        @Override
                        public void done(Done done) {
                            announced(own, null);
                        }

                        @Override
                        public void failed(Failure failure) {
                            announced(own, failure.text());
                        }
                    })
                    .begin();
        } else {
            // Not by way of this node: a member that the leader cannot find does not know the leader.
            var unused = relay(task, others, deadlineNanos)
                    .whenComplete((nothing, failure) -> announced(own, failure == null ? null : failure.getMessage()));
        }
    }

    private void announced(MemberTable.Known own, @Nullable String failure) {
        announcing.set(false);
        if (failure != null && !engine.hasStopped()) {
            Engine.LOG.info(
                    "{} could not tell the leader that it listens at {}: {}",
                    Member.nameOf(engine.id()),
                    own.address(),
                    failure);
            // What the log says may have changed, or another leader may take it.
            engine.schedule(this::announce, TimeUnit.SECONDS.toNanos(1));
        }
    }

    @Override
    public void removalApplied() {
        engine.removed("the cluster removed it");
    }

    @Override
    public @Nullable String addressOf(long id) {
        return engine.file().peers().get(id);
    }
}
