package dev.coracle.transport.tcp.internal.snapshots;

import static dev.coracle.contracts.TransportContract.METADATA;
import static dev.coracle.contracts.TransportContract.install;
import static dev.coracle.transport.tcp.TcpTransportTest.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.contracts.MemorySnapshotStore;
import dev.coracle.contracts.RecordingInbound;
import dev.coracle.node.StorageException;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.Message;
import dev.coracle.raft.MessageType;
import dev.coracle.raft.Snapshot;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.transport.tcp.BreakableLine;
import dev.coracle.transport.tcp.RawPeer;
import dev.coracle.transport.tcp.Security;
import dev.coracle.transport.tcp.TcpSettingsBuilder;
import dev.coracle.transport.tcp.internal.endpoint.TcpTransport;
import dev.coracle.transport.tcp.internal.frames.FrameConnection;
import dev.coracle.transport.tcp.internal.frames.FrameConnectionTest;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.spi.TransportListener;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.HandshakeReply;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.tcp.internal.wire.SnapshotChunk;
import dev.coracle.transport.tcp.internal.wire.SnapshotHead;
import dev.coracle.transport.tcp.internal.wire.SnapshotReply;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Snapshots whose connections break, that come in the wrong number or too fast, and what is left of them. */
@ParameterizedClass
@EnumSource(Security.class)
@Tag("slow")
@Tag("jdk")
class SnapshotTransferTest {
    private static final RecordingInbound.SnapshotResult STORED = new RecordingInbound.SnapshotResult(2, false);
    private static final RecordingInbound.SnapshotResult FAILED = new RecordingInbound.SnapshotResult(2, true);
    private static final SnapshotHead.Format HEADS = new SnapshotHead.Format(EtcdCodec.INSTANCE.messages());
    private static final Duration SHORT = Duration.ofMillis(100);

    @Parameter
    Security security;

    private final List<AutoCloseable> opened = new ArrayList<>();

    /** Node 1 sends. */
    private final WatchedSnapshotStore sending = new WatchedSnapshotStore();

    private final RecordingInbound sender = new RecordingInbound();

    /** Node 2 receives. */
    private final WatchedSnapshotStore receiving = new WatchedSnapshotStore();

    private final RecordingInbound receiver = new RecordingInbound();

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable one : opened) {
            one.close();
        }
    }

    private TcpSettingsBuilder config(long id, MemorySnapshotStore snapshots) {
        return security.config(id, "127.0.0.1:0", snapshots);
    }

    private TcpTransport open(TcpSettingsBuilder config, RecordingInbound in) throws IOException {
        TcpTransport transport = TcpTransport.bind(config.build());
        opened.add(transport);
        transport.start(in);
        return transport;
    }

    private static byte[] randomData(int size) {
        long seed = 20260703;
        System.out.println("seed " + seed);
        byte[] data = new byte[size];
        new Random(seed).nextBytes(data);
        return data;
    }

    /** Somebody who sends a snapshot to node 2 by hand. */
    private RawPeer announce(TcpTransport to, long from, long incarnation, SnapshotMetadata metadata, long size) {
        return announce(to, from, incarnation, 3, metadata, size);
    }

    private RawPeer announce(
            TcpTransport to, long from, long incarnation, long term, SnapshotMetadata metadata, long size) {
        RawPeer peer = new RawPeer(security, to.boundAddress(), FrameConnection.SNAPSHOT);
        opened.add(peer);
        Handshake handshake = new Handshake(Handshake.VERSION, CLUSTER, 0, from, incarnation, 2, "", List.of(), "", "");
        Message message = new Message.InstallSnapshot(from, 2, term, Snapshot.of(metadata));
        return peer.send(LazilySerializedPayload.of(HEADS, new SnapshotHead(handshake, message, size, 0)));
    }

    private RawPeer announce(TcpTransport to, long size) {
        return announce(to, 1, 1001, METADATA, size);
    }

    private static SnapshotMetadata at(long index) {
        return new SnapshotMetadata(index, 3, ConfState.ofVoters(1L, 2L, 3L));
    }

    private static LazilySerializedPayload chunk(long position, byte... data) {
        return LazilySerializedPayload.of(SnapshotChunk.CODEC, SnapshotChunk.of(position, data));
    }

    private static LazilySerializedPayload end(byte... data) {
        return LazilySerializedPayload.of(SnapshotChunk.CODEC, SnapshotChunk.end(data.length, checksum(data)));
    }

    private static long checksum(byte... data) {
        CRC32C checksum = new CRC32C();
        checksum.update(data);
        return checksum.getValue();
    }

    private static void assertHolds(RawPeer peer, byte... data) throws Exception {
        assertThat(peer.snapshotAnswer())
                .isEqualTo(new SnapshotReply(new HandshakeReply(Verdict.ACCEPTED, 1002), data.length, checksum(data)));
    }

    /** Sends the bytes 1 and 2 of a snapshot of four, and breaks off when they are there. */
    private void sendHalf(TcpTransport to, long from, SnapshotMetadata metadata) throws Exception {
        RawPeer peer = announce(to, from, 1000 + from, metadata, 4);
        assertHolds(peer);
        peer.send(chunk(0, (byte) 1, (byte) 2));
        receiving.awaitWritten(2);
        peer.breakOff();
    }

    @Test
    void framesHaveStableBytes() {
        assertThat(SnapshotChunk.CODEC.encode(SnapshotChunk.of(5, new byte[] {7, 8})))
                .containsExactly(0x0a, 2, 7, 8, 0x20, 5);
        assertThat(SnapshotChunk.CODEC.encode(SnapshotChunk.end(7, 9))).containsExactly(0x10, 1, 0x18, 9, 0x20, 7);
        assertThat(SnapshotReply.CODEC.encode(new SnapshotReply(new HandshakeReply(Verdict.ACCEPTED, 6), 3, 4)))
                .containsExactly(0x0a, 2, 0x18, 6, 0x10, 3, 0x18, 4);
    }

    @Test
    void aDecodedChunkSharesItsDataWithTheFrame() throws Exception {
        byte[] frame = {9, 9, 0x0a, 2, 7, 8, 0x20, 5};

        SnapshotChunk chunk = SnapshotChunk.CODEC.decode(frame, 2, 6);

        assertThat(chunk).isEqualTo(SnapshotChunk.of(5, new byte[] {7, 8}));
        assertThat(chunk.data().array()).isSameAs(frame);
        assertThat(SnapshotChunk.CODEC.decode(ByteBuffer.wrap(frame, 2, 6))).isEqualTo(chunk);
    }

    /** Whether the receiver is known to take frames, or not yet. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aBrokenTransferGoesOnWhereItStopped(boolean framed) throws Exception {
        byte[] data = randomData(5_000_000);
        sending.put(METADATA, data);
        TcpTransport b = open(config(2, receiving), receiver);
        BreakableLine line = new BreakableLine(b.boundAddress(), 2_000_000);
        opened.add(line);
        TcpTransport a = open(config(1, sending).chunkBytes(10_000), sender);
        a.setPeer(2, line.address());
        if (framed) {
            FrameConnectionTest.greet(a, receiver, 1);
        }
        a.send(0, install(1, 2));
        receiving.awaitWritten(1_000_000);
        if (framed) {
            assertThat(line.framed).hasValue(2);
        }

        line.breakOff();

        assertThat(nextSnapshot()).isEqualTo(install(1, 2));
        assertThat(receiving.data(METADATA.id())).isEqualTo(data);
        assertThat(receiving.created).as("sinks").hasValue(1);
        assertThat(line.passed()).as("bytes on the line").isLessThan(6_500_000);
        assertThat(RecordingInbound.next(sender.snapshots)).isEqualTo(STORED);
        a.close();
        assertThat(sender.snapshots).as("more reports").isEmpty();
    }

    private Message nextSnapshot() throws InterruptedException {
        Message next = receiver.next();
        while (next.type() != MessageType.INSTALL_SNAPSHOT) {
            next = receiver.next();
        }
        return next;
    }

    @Test
    void aReceiverThatRestartsGetsItFromTheBeginning() throws Exception {
        byte[] data = randomData(5_000_000);
        sending.put(METADATA, data);
        TcpTransport first = open(config(2, receiving), receiver);
        BreakableLine line = new BreakableLine(first.boundAddress(), 2_000_000);
        opened.add(line);
        TcpTransport a = open(config(1, sending), sender);
        a.setPeer(2, line.address());
        a.send(0, install(1, 2));
        receiving.awaitWritten(1_000_000);

        first.close();
        assertThat(RecordingInbound.next(receiving.dropped)).isEqualTo(METADATA.id());
        WatchedSnapshotStore again = new WatchedSnapshotStore();
        TcpTransport second = open(config(2, again), receiver);
        a.setPeer(2, second.boundAddress());
        line.close();

        assertThat(RecordingInbound.next(sender.snapshots)).isEqualTo(STORED);
        assertThat(again.data(METADATA.id())).isEqualTo(data);
    }

    @Test
    void aPartOfAnotherSnapshotWithTheSameIdIsNotResumed() throws Exception {
        byte[] data = {5, 6, 7, 8};
        sending.put(METADATA, data);
        TcpTransport b = open(config(2, receiving), receiver);
        sendHalf(b, 1, METADATA);
        TcpTransport a = open(config(1, sending), sender);
        a.setPeer(2, b.boundAddress());

        a.send(0, install(1, 2));

        assertThat(RecordingInbound.next(sender.snapshots)).isEqualTo(STORED);
        assertThat(receiving.data(METADATA.id())).isEqualTo(data);
        assertThat(RecordingInbound.next(receiving.dropped)).isEqualTo(METADATA.id());
    }

    @Test
    void onlyTheSameSenderGoesOnWithTheSameSnapshot() throws Exception {
        TcpTransport b = open(config(2, receiving), receiver);
        sendHalf(b, 1, METADATA);
        assertHolds(announce(b, 1, 1001, METADATA, 4), (byte) 1, (byte) 2);
        assertHolds(announce(b, 1, 1001, METADATA, 5));
        sendHalf(b, 1, METADATA);
        assertHolds(announce(b, 1, 4711, METADATA, 4));
        sendHalf(b, 1, METADATA);
        assertHolds(announce(b, 1, 1001, at(41), 4));
        sendHalf(b, 1, METADATA);
        assertHolds(announce(b, 3, 1003, METADATA, 4));
    }

    @Test
    void aNewerConnectionForTheSameSnapshotReplacesTheOlderOne() throws Exception {
        TcpTransport b = open(config(2, receiving), receiver);
        RawPeer older = announce(b, 4);
        assertHolds(older);
        older.send(chunk(0, (byte) 1, (byte) 2));
        receiving.awaitWritten(2);

        RawPeer newer = announce(b, 4);

        assertThat(older.end().code()).isEqualTo(StatusCode.ABORTED);
        assertHolds(newer, (byte) 1, (byte) 2);
        byte[] data = {1, 2, 3, 4};
        newer.send(chunk(2, (byte) 3, (byte) 4)).send(end(data));
        assertHolds(newer, data);
        assertThat(receiving.data(METADATA.id())).isEqualTo(data);
    }

    @Test
    void aLaterLeaderTakesThePlaceOfAnEarlierOneThatIsStillSending() throws Exception {
        TcpTransport b = open(config(2, receiving), receiver);
        RawPeer earlier = announce(b, 4);
        assertHolds(earlier);

        assertHolds(announce(b, 3, 1003, 4, at(30), 4));

        assertThat(receiving.dropped).containsExactly(METADATA.id());
        assertThat(earlier.end().code()).isEqualTo(StatusCode.ABORTED);
        assertThat(announce(b, 4).end().text()).isEqualTo("a leader of a later term is sending its snapshot");
    }

    @Test
    void theNodeHearsOfAStoredSnapshotEvenIfItsTransferIsReplaced() throws Exception {
        TcpTransport b = open(config(2, receiving), receiver);
        receiver.fill();
        announce(b, 1).send(chunk(0, (byte) 1)).send(end((byte) 1));
        receiver.awaitRefusals();
        assertHolds(announce(b, 3, 1003, 4, at(30), 4));

        receiver.makeRoom();

        assertThat(receiver.next()).isEqualTo(install(1, 2));
    }

    @Test
    void aSenderShowsThatItIsAliveWhileItReadsWhatTheReceiverHolds() throws Exception {
        byte[] data = {1, 2, 3, 4};
        sending.put(METADATA, data);
        TcpTransport b = open(config(2, receiving), receiver);
        sendHalf(b, 1, METADATA);
        TcpTransport a = open(config(1, sending).chunkBytes(1), sender);
        a.setPeer(2, b.boundAddress());

        a.send(0, install(1, 2));

        assertThat(RecordingInbound.next(sender.snapshots)).isEqualTo(STORED);
        assertThat(receiving.writes).containsExactly(0, 0, 1, 1);
        assertThat(receiving.data(METADATA.id())).isEqualTo(data);
    }

    @Test
    void aSenderThatStaysSilentWhenItResumesMustBeginAgain() throws Exception {
        TcpTransport b = open(config(2, receiving).snapshotStallTimeout(Duration.ofSeconds(1)), receiver);
        sendHalf(b, 1, METADATA);
        RawPeer silent = announce(b, 4);
        assertHolds(silent, (byte) 1, (byte) 2);

        assertThat(silent.end().code()).isEqualTo(StatusCode.DEADLINE_EXCEEDED);

        assertHolds(announce(b, 4));
    }

    @Test
    void aReceiverDoesNotTimeOutWhileItSyncs() throws Exception {
        TcpTransport b = open(config(2, receiving).snapshotStallTimeout(Duration.ofSeconds(1)), receiver);
        CompletableFuture<Boolean> synced = new CompletableFuture<>();
        receiving.commitAllowed = synced;
        RawPeer peer = announce(b, 1).send(chunk(0, (byte) 1)).send(end((byte) 1));
        assertHolds(peer);
        try {
            // These outlast the timeout of the first transfer.
            assertThat(announce(b, 3, 1003, at(30), 4).end().code()).isEqualTo(StatusCode.DEADLINE_EXCEEDED);
            assertThat(announce(b, 3, 1003, at(31), 4).end().code()).isEqualTo(StatusCode.DEADLINE_EXCEEDED);
        } finally {
            synced.complete(true);
        }

        assertHolds(peer, (byte) 1);
    }

    @Test
    void aGapInTheDataIsRefusedAndNothingIsKept() throws Exception {
        TcpTransport b = open(config(2, receiving), receiver);
        RawPeer peer = announce(b, 4);
        assertHolds(peer);
        CallStatus status =
                peer.send(chunk(0, (byte) 1)).send(chunk(2, (byte) 3)).end();
        assertThat(status.code()).isEqualTo(StatusCode.DATA_LOSS);
        assertThat(status.text()).isEqualTo("SnapshotChunk.position: 2, but 1 bytes were received");
        assertThat(RecordingInbound.next(receiving.dropped)).isEqualTo(METADATA.id());
        assertHolds(announce(b, 4));
    }

    @Test
    void aSenderThatDoesNotComeBackLeavesNothing() throws Exception {
        TcpTransport b = open(config(2, receiving).snapshotResumeTimeout(SHORT), receiver);
        sendHalf(b, 1, METADATA);
        assertThat(RecordingInbound.next(receiving.dropped)).isEqualTo(METADATA.id());
        assertHolds(announce(b, 4));
    }

    @Test
    void aNewerSnapshotTakesThePlaceOfItsSendersOlderOne() throws Exception {
        TcpTransport b = open(config(2, receiving), receiver);
        sendHalf(b, 1, METADATA);
        assertHolds(announce(b, 1, 1001, at(41), 4));
        assertThat(RecordingInbound.next(receiving.dropped)).isEqualTo(METADATA.id());
    }

    @Test
    void anInterruptedTransferYieldsToANewerSnapshotOfAnotherSender() throws Exception {
        TcpTransport b = open(config(2, receiving).snapshotResumeTimeout(Duration.ofHours(1)), receiver);
        sendHalf(b, 1, METADATA);
        // Until the break is seen, it does not wait; each of these also replaces the one before it.
        for (int i = 1; i < 200 && !receiving.dropped.contains(METADATA.id()); i++) {
            assertHolds(announce(b, 3, 1003, at(METADATA.index() + i), 4));
        }
        assertThat(receiving.dropped).contains(METADATA.id());
    }

    @Test
    void anInterruptedTransferYieldsItsSlotToAnother() throws Exception {
        TcpTransport b =
                open(config(2, receiving).maxIncomingSnapshots(1).snapshotResumeTimeout(Duration.ofHours(1)), receiver);
        sendHalf(b, 1, METADATA);
        RawPeer other;
        int attempts = 0;
        do {
            // Until the break is seen, the place is taken.
            other = announce(b, 3, 1003, at(30), 4);
            attempts++;
        } while (isRefused(other) && attempts < 200);
        assertHolds(other);
        assertThat(RecordingInbound.next(receiving.dropped)).isEqualTo(METADATA.id());
    }

    private static boolean isRefused(RawPeer peer) {
        while (peer.answers.isEmpty() && peer.end.isEmpty()) {
            Thread.onSpinWait();
        }
        return peer.answers.isEmpty();
    }

    @Test
    void closingLeavesNothing() throws Exception {
        TcpTransport b = open(config(2, receiving), receiver);
        sendHalf(b, 1, METADATA);
        b.close();
        assertThat(RecordingInbound.next(receiving.dropped)).isEqualTo(METADATA.id());
    }

    /** Stores a snapshot that the node cannot take yet, and returns a second connection for it. */
    private RawPeer resumeWhileTheNodeIsFull(byte[] data) throws Exception {
        TcpTransport b = open(config(2, receiving), receiver);
        receiver.fill();
        RawPeer first = announce(b, data.length).send(chunk(0, data)).send(end(data));
        receiver.awaitRefusals();
        first.breakOff();
        RawPeer second = announce(b, data.length);
        assertHolds(second, data);
        return second;
    }

    @Test
    void aSnapshotThatIsStoredIsNotSentAgainToTellItsSender() throws Exception {
        byte[] data = {1, 2, 3, 4};
        RawPeer second = resumeWhileTheNodeIsFull(data);

        receiver.makeRoom();

        assertHolds(second.send(end(data)), data);
        assertThat(receiver.next()).isEqualTo(install(1, 2));
        assertThat(receiving.created).hasValue(1);
    }

    @Test
    void aResumedConnectionIsNotAcknowledgedBeforeItsLastChunk() throws Exception {
        byte[] data = {1, 2, 3, 4};
        RawPeer second = resumeWhileTheNodeIsFull(data);

        receiver.makeRoom();
        assertThat(receiver.next()).isEqualTo(install(1, 2));

        CallStatus status = second.send(end(new byte[] {4, 3, 2, 1})).end();
        assertThat(status.code()).isEqualTo(StatusCode.DATA_LOSS);
    }

    @Test
    void aReceiverThatStaysAwayIsGivenUpAndReportedOnce() throws Exception {
        sending.put(METADATA, new byte[10]);
        TcpTransport b = open(config(2, receiving), receiver);
        String address = b.boundAddress();
        b.close();
        TcpTransport a = open(config(1, sending).snapshotResumeTimeout(SHORT), sender);
        a.setPeer(2, address);
        a.send(0, install(1, 2));
        assertThat(RecordingInbound.next(sender.snapshots)).isEqualTo(FAILED);
        a.close();
        assertThat(sender.snapshots).isEmpty();
    }

    @Test
    void aRemovedPeersSnapshotIsReportedOnceWhileItWaitsToGoOn() throws Exception {
        sending.put(METADATA, new byte[10]);
        TcpTransport b = open(config(2, receiving), receiver);
        String address = b.boundAddress();
        b.close();
        TcpTransport a = open(config(1, sending), sender);
        a.setPeer(2, address);
        a.send(0, install(1, 2));
        RecordingInbound.next(sender.unreachable);
        a.removePeer(2);
        assertThat(RecordingInbound.next(sender.snapshots)).isEqualTo(FAILED);
        a.close();
        assertThat(sender.snapshots).isEmpty();
    }

    @Test
    void aStoreThatThrowsIsReported() throws Exception {
        MemorySnapshotStore broken = new MemorySnapshotStore() {
            @Override
            public Source open(long group, EntryId id) throws StorageException {
                throw new IllegalStateException("thrown on purpose by a test");
            }
        };
        TcpTransport b = open(config(2, receiving), receiver);
        TcpTransport a = open(config(1, broken), sender);
        a.setPeer(2, b.boundAddress());
        a.send(0, install(1, 2));
        assertThat(RecordingInbound.next(sender.snapshots)).isEqualTo(FAILED);
    }

    @Test
    void aFullDiskCostsTheSnapshotAndNotTheNode() throws Exception {
        MemorySnapshotStore full = new MemorySnapshotStore() {
            @Override
            public Sink create(long group, SnapshotMetadata metadata) throws StorageException {
                Sink sink = super.create(group, metadata);
                return new Sink() {
                    @Override
                    public OutputStream data() {
                        return sink.data();
                    }

                    @Override
                    public void commit() throws IOException {
                        throw new IOException("no space left on device");
                    }

                    @Override
                    public void close() {}
                };
            }
        };
        sending.put(METADATA, new byte[10]);
        List<StorageException> failures = new ArrayList<>();
        TcpTransport b = open(
                config(2, full).listener(new TransportListener() {
                    @Override
                    public void storageFailed(StorageException failure) {
                        failures.add(failure);
                    }
                }),
                receiver);
        TcpTransport a = open(config(1, sending), sender);
        a.setPeer(2, b.boundAddress());
        a.send(0, install(1, 2));
        assertThat(RecordingInbound.next(sender.snapshots)).isEqualTo(FAILED);
        assertThat(failures).isEmpty();
        assertThat(receiver.messages).isEmpty();
    }

    @Test
    void onlySoManyLeaveAtOnceAndTheOthersWait() throws Exception {
        sending.put(METADATA, new byte[10]);
        TcpTransport b = open(config(2, receiving), receiver);
        RecordingInbound third = new RecordingInbound();
        TcpTransport c = open(config(3, new MemorySnapshotStore()), third);
        TcpTransport a = open(config(1, sending).maxOutgoingSnapshots(1), sender);
        a.setPeer(2, b.boundAddress());
        a.setPeer(3, c.boundAddress());
        receiver.fill();
        a.send(0, install(1, 2));
        a.send(0, install(1, 3));
        receiver.awaitRefusals();
        assertThat(sending.opened).hasValue(1);
        assertThat(third.messages).isEmpty();

        receiver.makeRoom();

        assertThat(RecordingInbound.next(sender.snapshots)).isEqualTo(STORED);
        assertThat(RecordingInbound.next(sender.snapshots)).isEqualTo(new RecordingInbound.SnapshotResult(3, false));
    }

    @Test
    void removingAPeerFailsItsQueuedTransfer() throws Exception {
        sending.put(METADATA, new byte[10]);
        TcpTransport b = open(config(2, receiving), receiver);
        TcpTransport a = open(config(1, sending).maxOutgoingSnapshots(1), sender);
        a.setPeer(2, b.boundAddress());
        a.setPeer(3, b.boundAddress());
        receiver.fill();
        a.send(0, install(1, 2));
        a.send(0, install(1, 3));
        a.removePeer(3);
        assertThat(RecordingInbound.next(sender.snapshots)).isEqualTo(new RecordingInbound.SnapshotResult(3, true));
        receiver.makeRoom();
        assertThat(RecordingInbound.next(sender.snapshots)).isEqualTo(STORED);
    }

    @Test
    void aLeaderElectedAnewDoesNotWaitForWhatItSentBefore() throws Exception {
        sending.put(METADATA, new byte[10]);
        TcpTransport b = open(config(2, receiving), receiver);
        TcpTransport a = open(config(1, sending), sender);
        a.setPeer(2, b.boundAddress());
        receiver.fill();
        a.send(0, install(1, 2));
        receiver.awaitRefusals();
        Message later = new Message.InstallSnapshot(1, 2, 4, Snapshot.of(METADATA));
        a.send(0, later);
        assertThat(RecordingInbound.next(sender.snapshots)).isEqualTo(FAILED);
        assertThat(RecordingInbound.next(sender.snapshots)).isEqualTo(FAILED);
        a.send(0, later);
        receiver.makeRoom();
        assertThat(RecordingInbound.next(sender.snapshots)).isEqualTo(STORED);
    }

    @Test
    void aSenderKeepsToItsLimit() throws Exception {
        sending.put(METADATA, new byte[100]);
        TcpTransport b = open(config(2, receiving).snapshotStallTimeout(SHORT), receiver);
        TcpTransport a = open(config(1, sending).chunkBytes(1).snapshotBytesPerSecond(1), sender);
        a.setPeer(2, b.boundAddress());
        a.send(0, install(1, 2));
        // A byte a second is not enough for this receiver.
        assertThat(RecordingInbound.next(sender.snapshots)).isEqualTo(FAILED);
        assertThat(receiving.writes).hasSizeLessThan(50);
    }

    @Test
    void aReceiverKeepsToItsLimit() throws Exception {
        TcpTransport b = open(
                config(2, receiving).chunkBytes(1).snapshotBytesPerSecond(1).snapshotStallTimeout(SHORT), receiver);
        byte[] data = {1, 2, 3};
        RawPeer peer = announce(b, 3)
                .send(chunk(0, (byte) 1))
                .send(chunk(1, (byte) 2))
                .send(chunk(2, (byte) 3))
                .send(end(data));
        assertThat(peer.end().code()).isEqualTo(StatusCode.DEADLINE_EXCEEDED);
        assertThat(receiving.data(METADATA.id())).isNull();
    }
}
