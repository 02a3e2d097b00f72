package dev.coracle.internal.assembly.process;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.identity.CopiedDirectoryDetector;
import dev.coracle.internal.management.identity.DuplicateClusterDetector;
import dev.coracle.internal.management.identity.VacantAddressCaller;
import dev.coracle.internal.management.membership.MemberRemovalHandler;
import dev.coracle.internal.requests.local.MemberAddressTracker;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.requests.version.MemberVersionTracker;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.StorageException;
import dev.coracle.node.StorageObserver;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.spi.RefusalCode;
import dev.coracle.transport.tcp.internal.spi.TransportListener;

/** Forwards the transport's connection events and refusals to the components that depend on them. */
final class PeerConnectionObserver implements TransportListener {
    private final ReplicatedState<?, ?> replica;
    private final MemberAddressTracker contacts;
    private final CopiedDirectoryDetector copies;
    private final MemberVersionTracker versions;
    private final DuplicateClusterDetector founderCheck;
    private final VacantAddressCaller vacantAddresses;
    private final MemberRemovalHandler removal;
    private final MemberLifecycle lifecycle;
    private final World.Worker worker;
    private final StorageObserver observer;

    PeerConnectionObserver(
            ReplicatedState<?, ?> replica,
            MemberAddressTracker contacts,
            CopiedDirectoryDetector copies,
            MemberVersionTracker versions,
            DuplicateClusterDetector founderCheck,
            VacantAddressCaller vacantAddresses,
            MemberRemovalHandler removal,
            MemberLifecycle lifecycle,
            World.Worker worker,
            StorageObserver observer) {
        this.replica = replica;
        this.contacts = contacts;
        this.copies = copies;
        this.versions = versions;
        this.founderCheck = founderCheck;
        this.vacantAddresses = vacantAddresses;
        this.removal = removal;
        this.lifecycle = lifecycle;
        this.worker = worker;
        this.observer = observer;
    }

    @Override
    public void connected(long peer, long incarnation) {
        contacts.connected(peer);
        copies.connected(peer);
        versions.connected(peer);
        observer.onPeerConnection(peer, true);
    }

    @Override
    public void disconnected(long peer) {
        contacts.disconnected(peer);
        observer.onPeerConnection(peer, false);
    }

    @Override
    public void mistaken(Handshake handshake) {
        worker.execute(() -> founderCheck.calledBy(handshake));
    }

    @Override
    public void misaddressed(Handshake handshake) {
        mistaken(handshake);
    }

    @Override
    public void refused(long peer, RefusalCode code, String text) {
        if (code == RefusalCode.REMOVED) {
            worker.execute(() -> {
                if (!replica.membership().table().removed().contains(peer)) {
                    removal.stopAsRemoved(MemberIds.nameOf(peer) + " says: " + text);
                }
            });
        } else if (code == RefusalCode.COPY || code == RefusalCode.RUNS_ELSEWHERE) {
            copies.refused(peer, code, text);
        } else if (code == RefusalCode.CLUSTER || code == RefusalCode.RECEIVER) {
            worker.execute(() -> vacantAddresses.onRefused(peer));
        }
    }

    @Override
    public void storageFailed(StorageException failure) {
        lifecycle.fail(failure);
    }

    @Override
    public void failed(Throwable error) {
        lifecycle.fail(error);
    }
}
