package dev.coracle.testkit.internal.world;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Message;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/**
 * The transfer of a snapshot from one member's store to another's, in chunks. As in the real transport, it is aborted if the
 * receiver starts to receive another snapshot from a later term. It continues if the sender loses leadership, because older versions
 * of Coracle keep sending in that case.
 */
final class SimulatedSnapshotTransfer {
    private static final int CHUNK_BYTES = 4_096;

    private final Offer offer;
    private final SnapshotStore.Source source;
    private final InputStream data;
    private final SimulatedGroupNetwork receiver;
    private final SnapshotStore.Sink sink;
    private final String address;
    private boolean begun;

    /**
     * A snapshot that a sender offers to a receiver. This record reports the outcome to the sender, even if the
     * receiver refuses the snapshot and no transfer starts.
     */
    private record Offer(SimulatedNetwork network, SimulatedGroupNetwork sender, Message.InstallSnapshot install) {
        void end(SnapshotStore.Source source, boolean failed) {
            try {
                source.close();
            } catch (IOException e) {
                // The snapshot was only read, so no data is lost if closing it fails.
            }
            report(failed);
        }

        void report(boolean failed) {
            SimProcess process = sender.endpoint().port().process();
            network.observer(process, sender.identity().group()).onSnapshot(install, failed);
            process.after(network.delay(), () -> sender.tell(in -> in.snapshotStatus(0, install.to(), failed)));
        }
    }

    private SimulatedSnapshotTransfer(
            Offer offer,
            SnapshotStore.Source source,
            SimulatedGroupNetwork receiver,
            SnapshotStore.Sink sink,
            String address) {
        this.offer = offer;
        this.source = source;
        this.data = source.data();
        this.receiver = receiver;
        this.sink = sink;
        this.address = address;
    }

    static void begin(SimulatedNetwork network, SimulatedGroupNetwork sender, Message.InstallSnapshot install) {
        Offer offer = new Offer(network, sender, install);
        SimulatedNetworkEndpoint endpoint = sender.endpoint();
        String address = endpoint.addressOf(install.to());
        SnapshotStore.Source source;
        try {
            source = sender.snapshots()
                    .openToSend(0, install.snapshot().metadata().id(), install.to());
        } catch (StorageException e) {
            offer.report(true);
            return;
        }
        if (address == null) {
            offer.end(source, true);
            return;
        }
        network.events().after(network.delay(), () -> {
            SimulatedNetworkEndpoint target = network.listening(address);
            if (target == null
                    || !target.root().isStarted()
                    || endpoint.isCutFrom(address)
                    || !endpoint.shakeHands(target, endpoint.peerOf(install.to()))) {
                offer.end(source, true);
                return;
            }
            target.port()
                    .process()
                    .arrivesOrBreaks(0, () -> accept(offer, source, target, address), () -> offer.end(source, true));
        });
    }

    private static void accept(
            Offer offer, SnapshotStore.Source source, SimulatedNetworkEndpoint target, String address) {
        Message.InstallSnapshot install = offer.install;
        SimulatedGroupNetwork receiver = target.receiver(offer.sender.identity().group(), install.to());
        if (receiver == null
                || receiver.incoming().stream().anyMatch(other -> other.offer.install.term() > install.term())) {
            offer.end(source, true);
            return;
        }
        for (SimulatedSnapshotTransfer other : List.copyOf(receiver.incoming())) {
            if (other.offer.install.term() < install.term()) {
                other.end(true);
            }
        }
        SnapshotStore.Sink sink;
        try {
            sink = receiver.snapshots().create(0, install.snapshot().metadata());
        } catch (StorageException e) {
            target.port().binding().listener().storageFailed(e);
            offer.end(source, true);
            return;
        }
        SimulatedSnapshotTransfer transfer = new SimulatedSnapshotTransfer(offer, source, receiver, sink, address);
        receiver.incoming().add(transfer);
        target.port().process().host().reception().onBegin();
        transfer.sendNextChunk();
    }

    private void sendNextChunk() {
        if (!receiver.incoming().contains(this)) {
            return;
        }
        SimulatedNetwork network = offer.network;
        SimulatedNetworkEndpoint from = offer.sender.endpoint();
        if (!from.isOpen()
                || offer.sender.isClosed()
                || from.isCutFrom(address)
                || network.happens(network.conditions().lost)) {
            end(true);
            return;
        }
        SimProcess process = receiver.endpoint().port().process();
        SnapshotReceiverLimits reception = process.host().reception();
        long group = receiver.identity().group();
        try {
            byte[] chunk = data.readNBytes(CHUNK_BYTES);
            if (chunk.length == 0) {
                if (reception.commit(
                        group, process.host().disk(), sink, source.metadata().id())) {
                    process.after(reception.delayNanos(), () -> receiver.offer(List.of(offer.install)));
                }
                end(false);
                return;
            }
            if (begun) {
                sink.data().write(chunk);
            } else {
                begun = true;
                reception.writeFirst(group, process.host().disk(), sink.data(), chunk, source.size());
            }
        } catch (IOException | StorageException e) {
            if (e instanceof StorageException storage) {
                receiver.endpoint().port().binding().listener().storageFailed(storage);
            }
            end(true);
            return;
        }
        process.arrivesOrBreaks(network.delay() + reception.delayNanos(), this::sendNextChunk, () -> {
            if (receiver.incoming().remove(this)) {
                offer.end(source, true);
            }
        });
    }

    void end(boolean failed) {
        receiver.incoming().remove(this);
        sink.close();
        offer.end(source, failed);
    }
}
