package dev.coracle.internal.management.raftify;

import dev.coracle.Member;
import dev.coracle.StartException;
import dev.coracle.codec.internal.SocketAddresses;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.membership.LearnerPromoter;
import dev.coracle.internal.management.membership.MemberRemovalHandler;
import dev.coracle.internal.management.membership.MembershipFileWriter;
import dev.coracle.internal.management.membership.RootGroupMembershipProtocol;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.StorageException;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.RawNode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The membership protocol of clusters that may include nodes of raftify, a Rust Raft framework. The log records little
 * more than member IDs. Addresses come from the responses to join requests, from the context field of configuration
 * changes, and from other members.
 */
public final class RaftifyMembershipProtocol implements RootGroupMembershipProtocol {
    private final DeferredRaftNodeReference node;
    private final ReplicatedState<?, ?> replica;
    private final DataDirectory directory;
    private final LearnerPromoter promotion;
    private final MemberRemovalHandler removal;
    private final MembershipFileWriter recorder;
    private final AddressDiscovery discovery;
    private final MemberRemovalDetector removalDetector;
    private final RaftifyLeaderRequestForwarder forwarder;
    private final Caller caller;
    private final World.Worker worker;
    private final MemberTiming timing;
    private final RaftifyLibraryLogFormat format;

    public RaftifyMembershipProtocol(
            DeferredRaftNodeReference node,
            ReplicatedState<?, ?> replica,
            DataDirectory directory,
            LearnerPromoter promotion,
            MemberRemovalHandler removal,
            MembershipFileWriter recorder,
            AddressDiscovery discovery,
            MemberRemovalDetector removalDetector,
            RaftifyLeaderRequestForwarder forwarder,
            Caller caller,
            World.Worker worker,
            MemberTiming timing,
            RaftifyLibraryLogFormat format) {
        this.node = node;
        this.replica = replica;
        this.directory = directory;
        this.promotion = promotion;
        this.removal = removal;
        this.recorder = recorder;
        this.discovery = discovery;
        this.removalDetector = removalDetector;
        this.forwarder = forwarder;
        this.caller = caller;
        this.worker = worker;
        this.timing = timing;
        this.format = format;
    }

    @Override
    public Membership initialMembership(ClusterIdentityFile file) throws StartException {
        try {
            SocketAddresses.parse(file.address());
        } catch (IllegalArgumentException e) {
            throw new StartException(
                    StartException.Kind.CONTRADICTION,
                    "this node's address, " + e.getMessage() + ", as required in a cluster of raft-rs's dialect");
        }
        format.setHeadSubstitute(this::storePast);
        format.learn(file.peers());
        format.learn(Map.of(file.id(), file.address()));
        ConfState configuration = format.initialConfiguration(file.firstMembers());
        return new Membership(
                0,
                format.table(
                        configuration,
                        new MemberTable(
                                MemberIds.byId(),
                                file.past().removed(),
                                file.past().nextId(),
                                CompatibilityVersion.NONE)),
                configuration);
    }

    /** Stores the removed IDs now, because a snapshot could overtake the background write of the cluster file. */
    private void storePast() throws IOException {
        try {
            directory.change(file -> {
                MemberTable table = replica.membership().table();
                return table.removed().contains(file.id()) ? file : remember(file, table);
            });
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    @Override
    public boolean needsConfirmation(ClusterIdentityFile file) {
        return false;
    }

    @Override
    public boolean isFounder() {
        return directory.member().isFirstMember();
    }

    @Override
    public void configure(NodeConfig.Builder config) {
        ClusterIdentityFile file = directory.member();
        // Disable checkQuorum, which is also raftify's default. With checkQuorum, a member ignores vote requests while
        // it has a leader. A lagging raftify node would then get no response, would start elections in ever higher
        // terms, and would never rejoin.
        config.initialConfiguration(format.initialConfiguration(file.firstMembers()))
                .checkQuorum(false)
                .shareCommit(true);
        for (Member first : file.firstMembers()) {
            if (first.role() == Member.Role.LEADER && first.id() != file.id()) {
                config.firstLeader(first.id());
            }
        }
    }

    @Override
    public CompletableFuture<VoidResult> join(ClusterIdentityFile file, List<String> addresses, long deadlineNanos)
            throws StorageException {
        directory.setAwaitsVote(true);
        return new RaftifyRequestRetrier(caller, worker, timing.clock())
                .add(addresses, file.id(), file.address(), deadlineNanos)
                .thenApply(added -> VoidResult.DONE);
    }

    @Override
    public CompletableFuture<VoidResult> promoted() {
        return promotion.promoted();
    }

    @Override
    public List<String> warnings() {
        return promotion.warnings();
    }

    @Override
    public void start() {
        removalDetector.watch();
    }

    @Override
    public void leaderChanged(long leader) {
        // Clear the cache of which addresses run raftify. A node may have been restarted with a different
        // implementation at the same address.
        forwarder.forgetAll();
    }

    @Override
    public void membershipChanged() {
        promotion.membershipChanged(replica.membership().configuration());
        if (discovery.lacksAddresses()) {
            worker.execute(() -> discovery.askForAddresses(this::learn));
        }
    }

    /**
     * Stops this member after a log entry has removed its ID, unless it still hears from a leader. The Rust library
     * raftify reuses IDs, so the entry may refer to an earlier node with the same ID.
     */
    @Override
    public void removalApplied() {
        if (node.leader() == RawNode.NONE || node.hasStopped()) {
            removal.stopAsRemoved("the cluster removed it");
            return;
        }
        worker.schedule(
                () -> {
                    if (replica.membership().table().removed().contains(node.id())) {
                        removalApplied();
                    }
                },
                timing.tickNanos());
    }

    @Override
    public ClusterIdentityFile remember(ClusterIdentityFile file, MemberTable table) {
        return file.withPast(new ClusterIdentityFile.Past(table.removed(), table.nextId()));
    }

    @Override
    public boolean learn(Map<Long, String> addresses) {
        if (replica.membership().equals(Membership.NONE)) {
            // Ignore the addresses while the member is starting. Its membership is still empty, and saving it now would
            // erase the members in the cluster file.
            return false;
        }
        discovery.learn(addresses);
        recorder.persistSoon(this);
        return true;
    }
}
