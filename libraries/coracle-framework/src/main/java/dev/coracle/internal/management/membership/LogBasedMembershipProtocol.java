package dev.coracle.internal.management.membership;

import dev.coracle.Member;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.ConfChangeContextCodec;
import dev.coracle.internal.state.machine.DivergenceDetector;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Bootstrap;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The native membership protocol, in which the log records each member's ID, incarnation and address. */
public final class LogBasedMembershipProtocol implements RootGroupMembershipProtocol {
    private final ReplicatedState<?, ?> replica;
    private final DataDirectory directory;
    private final AddressAnnouncer announcer;
    private final LearnerPromoter promotion;
    private final PeerAddressRediscovery search;
    private final MovedMemberAddressFinder movedSearch;
    private final MemberRemovalHandler removal;
    private final boolean learner;

    /**
     * Whether this is the root group, which manages a cluster of hosts. That group persists its commit index, because
     * the host acts on applied entries, for example by deleting replicas, and must not see an older state after a
     * restart.
     */
    private final boolean host;

    public LogBasedMembershipProtocol(
            ReplicatedState<?, ?> replica,
            DataDirectory directory,
            AddressAnnouncer announcer,
            LearnerPromoter promotion,
            PeerAddressRediscovery search,
            MovedMemberAddressFinder movedSearch,
            MemberRemovalHandler removal,
            boolean learner,
            boolean host) {
        this.replica = replica;
        this.directory = directory;
        this.announcer = announcer;
        this.promotion = promotion;
        this.search = search;
        this.movedSearch = movedSearch;
        this.removal = removal;
        this.learner = learner;
        this.host = host;
    }

    @Override
    public Membership initialMembership(ClusterIdentityFile file) {
        return Membership.NONE;
    }

    @Override
    public boolean needsConfirmation(ClusterIdentityFile file) {
        return file.state() == ClusterIdentityFile.State.NEW
                && file.firstMembers().size() > 1
                && !file.knowsAllFounders();
    }

    @Override
    public void configure(NodeConfig.Builder config) {
        ClusterIdentityFile file = directory.member();
        config.bootstrap(bootstrap(file))
                .durableCommits(host)
                // Let membership entries use the disk space that is reserved for when the disk is full. On a host, do
                // so for all entries of the cluster-management (root) group. An operator needs these entries to free
                // space, by adding hosts or deleting groups.
                .useReserveFor(entry -> host || EntryEnvelope.concernsMembers(entry.data()))
                .shareCommit(true)
                .fastFailover(true)
                .heartbeatNotes(new DivergenceDetector(replica.hash(), file::id, replica::membership, replica.log()));
    }

    @Override
    public boolean isFounder() {
        return directory.member().isFirstMember();
    }

    @Override
    public int bootstrapEntries() {
        return directory.member().firstMembers().size();
    }

    private static List<Bootstrap.Peer> bootstrap(ClusterIdentityFile file) {
        List<Bootstrap.Peer> bootstrap = new ArrayList<>();
        boolean alone = file.firstMembers().size() == 1;
        for (boolean learner : new boolean[] {false, true}) {
            for (Member first : file.firstMembers()) {
                if ((first.role() == Member.Role.LEARNER) == learner) {
                    // With several initial members, omit the data directory IDs. All members must write identical
                    // bootstrap entries, and none knows the others' IDs.
                    MemberTable.Details known = alone
                            ? new MemberTable.Details(file.address(), file.incarnation())
                            : new MemberTable.Details(first.address(), 0);
                    bootstrap.add(new Bootstrap.Peer(first.id(), ConfChangeContextCodec.encode(known), learner));
                }
            }
        }
        return bootstrap;
    }

    @Override
    public CompletableFuture<VoidResult> join(ClusterIdentityFile file, List<String> addresses, long deadlineNanos)
            throws StorageException {
        // Before joining, record on disk that this member wants to become a voter. Otherwise, after a crash, it could
        // remain a learner that never requests its promotion.
        directory.setAwaitsVote(!learner);
        directory.setAwaitsCopies(host && !learner);
        return announcer.relay(new JoinTask(file.id(), file.address(), file.incarnation()), addresses, deadlineNanos);
    }

    @Override
    public CompletableFuture<VoidResult> promoted() {
        return learner ? CompletableFuture.completedFuture(VoidResult.DONE) : promotion.promoted();
    }

    @Override
    public List<String> warnings() {
        return promotion.warnings();
    }

    @Override
    public boolean lacksVote() {
        return directory.awaitsVote()
                && !replica.membership()
                        .configuration()
                        .voters()
                        .contains(directory.member().id());
    }

    @Override
    public void start() {
        search.watch();
        movedSearch.searchLater();
    }

    @Override
    public void membershipChanged() {
        promotion.membershipChanged(replica.membership().configuration());
    }

    @Override
    public void announce() {
        announcer.announce();
    }

    @Override
    public void removalApplied() {
        removal.stopAsRemoved("the cluster removed it");
    }
}
