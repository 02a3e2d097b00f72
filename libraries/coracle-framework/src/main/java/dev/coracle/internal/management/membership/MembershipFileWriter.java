package dev.coracle.internal.management.membership;

import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MemberAddressTracker;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.StorageException;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes the applied membership to the cluster file, so that a restarted member can find the other members. */
public final class MembershipFileWriter {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final DeferredRaftNodeReference node;
    private final ReplicatedState<?, ?> replica;
    private final DataDirectory directory;
    private final MemberAddressTracker contacts;
    private final MemberLifecycle lifecycle;
    private final World.Worker worker;
    private final MemberTiming timing;

    private final AtomicBoolean persisting = new AtomicBoolean();

    private final CompletableFuture<VoidResult> membershipApplied = new CompletableFuture<>();

    /** Whether the last write failed because the disk was full. Accessed only by the worker thread. */
    private boolean waitsForRoom;

    public MembershipFileWriter(
            DeferredRaftNodeReference node,
            ReplicatedState<?, ?> replica,
            DataDirectory directory,
            MemberAddressTracker contacts,
            MemberLifecycle lifecycle,
            World.Worker worker,
            MemberTiming timing) {
        this.node = node;
        this.replica = replica;
        this.directory = directory;
        this.contacts = contacts;
        this.lifecycle = lifecycle;
        this.worker = worker;
        this.timing = timing;
    }

    /** Returns a future that completes when both the local log and the cluster file record this node as a member. */
    public CompletableFuture<VoidResult> membershipApplied() {
        return membershipApplied;
    }

    /** Schedules a write of the current membership. */
    public void persistSoon(RootGroupMembershipProtocol protocol) {
        // Coalesce writes. Each write uses the latest state, so one write after the last change is enough.
        if (persisting.compareAndSet(false, true)) {
            worker.execute(() -> persist(protocol));
        }
    }

    private void persist(RootGroupMembershipProtocol protocol) {
        long id = node.id();
        persisting.set(false);
        // Call hasReplayed() before reading the member table. If it returns true, the table is then certain to reflect
        // the whole log.
        boolean replayed = node.hasReplayed();
        MemberTable table = replica.membership().table();
        try {
            if (table.removed().contains(id) && !replayed) {
                // This member appears to be removed, but wait until the whole log has been replayed. After a recovery
                // with StoppedMember.beginNewCluster, a later entry adds the member again.
                worker.schedule(() -> persistSoon(protocol), timing.electionNanos());
                return;
            }
            if (table.removed().contains(id)) {
                protocol.removalApplied();
                return;
            }
            SortedMap<Long, String> peers = MemberIds.byId();
            table.members().keySet().forEach(other -> {
                String address = contacts.addressOf(other);
                peers.put(other, address == null ? "" : address);
            });
            directory.change(file -> {
                boolean joined = table.member(id) != null && file.state() == ClusterIdentityFile.State.JOINING;
                ClusterIdentityFile.State state = joined ? ClusterIdentityFile.State.MEMBER : file.state();
                // A snapshot may have stored a newer table since this method read its own.
                MemberTable latest = replica.membership().table();
                return protocol.remember(
                        file.withState(state).withPeers(peers), latest.removed().contains(id) ? table : latest);
            });
            if (table.member(id) != null) {
                membershipApplied.complete(VoidResult.DONE);
                protocol.announce();
            }
            waitsForRoom = false;
        } catch (StorageException e) {
            // The cluster file records the membership. If the disk is full, a member that uses Coracle's native
            // protocol can write that file later. A member that uses the raft-rs protocol must stop instead, because
            // the file is its only record of data such as the IDs of removed members.
            if (directory.isFull() && directory.member().dialect() == Dialect.NATIVE) {
                retryLater(protocol, e);
            } else {
                lifecycle.fail(e);
            }
        }
    }

    /**
     * Schedules another attempt to write the cluster file, and lets the member keep running. An outdated cluster file
     * is safe, because the Raft log also records the membership.
     */
    private void retryLater(RootGroupMembershipProtocol protocol, StorageException cause) {
        if (!waitsForRoom) {
            waitsForRoom = true;
            LOG.warn(
                    "{} is on a full disk, and records the list of members once space is available: {}",
                    directory.path(),
                    String.valueOf(cause.getCause()));
        }
        if (persisting.compareAndSet(false, true)) {
            worker.schedule(() -> persist(protocol), timing.electionNanos());
        }
    }
}
