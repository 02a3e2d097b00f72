package dev.coracle.transport.tcp;

import static dev.coracle.contracts.TransportContract.METADATA;
import static dev.coracle.contracts.TransportContract.append;
import static dev.coracle.contracts.TransportContract.heartbeat;
import static dev.coracle.contracts.TransportContract.install;
import static dev.coracle.transport.tcp.TcpTransportTest.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.contracts.MemorySnapshotStore;
import dev.coracle.contracts.RecordingInbound;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.transport.HostPort;
import dev.coracle.raft.Entry;
import dev.coracle.raft.Message;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.transport.tcp.internal.endpoint.TcpTransport;
import dev.coracle.transport.tcp.internal.frames.FrameConnection;
import dev.coracle.transport.tcp.internal.spi.Admission;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.spi.RefusalCode;
import dev.coracle.transport.tcp.internal.spi.TransportListener;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import dev.coracle.transport.tcp.internal.wire.Batch;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.HandshakeCodec;
import dev.coracle.transport.tcp.internal.wire.HandshakeReply;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.tcp.internal.wire.SnapshotChunk;
import dev.coracle.transport.tcp.internal.wire.SnapshotHead;
import dev.coracle.transport.tcp.internal.wire.SnapshotReply;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What our own nodes say to each other, and what becomes of those who say something else. */
@Tag("slow")
@Tag("jdk")
class PeerProtocolTest {
    private static final ProtobufCodec<Message> MESSAGES = EtcdCodec.INSTANCE.messages();
    private static final ProtobufCodec<Batch> BATCHES = new Batch.Format(MESSAGES, 100);
    private static final ProtobufCodec<SnapshotHead> HEADS = new SnapshotHead.Format(MESSAGES);

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final MemorySnapshotStore snapshots = new MemorySnapshotStore();
    private final RecordingInbound inbound = new RecordingInbound();

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable one : opened) {
            one.close();
        }
    }

    private TcpSettingsBuilder config(long id) {
        return TcpTransportTest.config(id, "127.0.0.1:0", snapshots);
    }

    private TcpTransport open(TcpSettingsBuilder config, RecordingInbound in) throws IOException {
        TcpTransport transport = TcpTransport.bind(config.build());
        opened.add(transport);
        transport.start(in);
        return transport;
    }

    private RawPeer peer(TcpTransport transport, byte[] method) {
        RawPeer peer = new RawPeer(transport.boundAddress(), method);
        opened.add(peer);
        return peer;
    }

    private static Handshake handshake() {
        return new Handshake(Handshake.VERSION, CLUSTER, 0, 2, 1002, 1, "", List.of(), "", "");
    }

    private static LazilySerializedPayload hello(Handshake handshake) {
        return LazilySerializedPayload.of(HandshakeCodec.INSTANCE, handshake);
    }

    private static LazilySerializedPayload batch(Message... messages) {
        return LazilySerializedPayload.of(BATCHES, new Batch(0, List.of(messages), List.of()));
    }

    /** Records the refusals that a transport hears. */
    private static final class Refusals implements TransportListener {
        final BlockingQueue<String> texts = new LinkedBlockingQueue<>();
        final BlockingQueue<Long> connected = new LinkedBlockingQueue<>();

        @Override
        public void connected(long peer, long incarnation) {
            connected.add(incarnation);
        }

        @Override
        public void refused(long peer, RefusalCode code, String text) {
            texts.add(peer + " " + code + " " + text);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "2, 77, 0, 2, 1, VERSION, 'version: it is 1 here, the caller has 2'",
        "1, 78, 0, 2, 1, CLUSTER, 'cluster: it is 77 here, the caller has 78'",
        "1, 77, 5, 2, 1, GROUP, 'group: it is 0 here, the caller has 5'",
        "1, 77, 0, 2, 3, RECEIVER, 'this is node 1, the caller wants node 3'",
        "1, 77, 0, 1, 1, INCARNATION, 'another node has the id of this one, 1'",
        "1, 77, 0, 6, 1, REMOVED, 'node 6 was removed from the cluster'",
        "1, 77, 0, 8, 1, IDENTITY, 'no certificate for 8'",
    })
    void aRefusedHandshakeNamesTheMismatch(
            int version, long cluster, long group, long node, long receiver, RefusalCode code, String text)
            throws Exception {
        TcpTransport transport = open(
                config(1).admission(new Admission() {
                    @Override
                    public Verdict admit(Handshake handshake, Connection connection) {
                        return handshake.node() == 8
                                ? Verdict.refused(RefusalCode.IDENTITY, "no certificate for 8")
                                : Verdict.ACCEPTED;
                    }
                }),
                inbound);
        transport.removePeer(6);
        Handshake handshake = new Handshake(version, cluster, group, node, 4711, receiver, "", List.of(), "", "");
        RawPeer messages = peer(transport, FrameConnection.PREFACE).send(hello(handshake));
        assertThat(messages.answer().verdict()).isEqualTo(Verdict.refused(code, text));
        assertThat(messages.end().isOk()).isTrue();

        Message.InstallSnapshot install = install(node, 1);
        RawPeer snapshot = peer(transport, FrameConnection.SNAPSHOT)
                .send(LazilySerializedPayload.of(HEADS, new SnapshotHead(handshake, install, 0, 0)));
        assertThat(snapshot.snapshotAnswer().handshake().verdict()).isEqualTo(Verdict.refused(code, text));
    }

    @Test
    void aClosedPortIsReportedOnlyAfterAWorkingConnection() throws Exception {
        Refusals refusals = new Refusals();
        TcpTransport a = open(config(1).listener(refusals), inbound);
        TcpTransport neverSeen = open(config(3), new RecordingInbound());
        TcpTransport b = open(config(2), new RecordingInbound());
        String closedPort = neverSeen.boundAddress();
        neverSeen.close();
        a.setPeer(3, closedPort);
        assertThat(RecordingInbound.next(inbound.unreachable)).isEqualTo(3);
        a.setPeer(2, b.boundAddress());
        RecordingInbound.next(refusals.connected);
        assertThat(inbound.refusing).isEmpty();

        b.close();

        assertThat(RecordingInbound.next(inbound.refusing)).isEqualTo(2);
    }

    @Test
    void refusalsAreToldOnceAndOnlyChangesAgain() throws Exception {
        TcpTransport b = open(config(2), new RecordingInbound());
        Refusals refusals = new Refusals();
        TcpTransport a = open(config(1).clusterId(78).listener(refusals), inbound);
        a.setPeer(2, b.boundAddress());
        assertThat(RecordingInbound.next(refusals.texts))
                .isEqualTo("2 CLUSTER cluster: it is 77 here, the caller has 78");
        // Each failed attempt is followed by another: once the right node is there, it is found.
        TcpTransport right = open(config(2).clusterId(78), new RecordingInbound());
        a.setPeer(2, right.boundAddress());
        assertThat(RecordingInbound.next(refusals.connected)).isEqualTo(1002);
        assertThat(refusals.texts).isEmpty();
    }

    @Test
    void aRemovedNodeHearsOfItWhereverItStands() throws Exception {
        Refusals refusals = new Refusals();
        TcpTransport a = open(config(1).listener(refusals), inbound);
        TcpTransport b = open(config(2), new RecordingInbound());
        a.setPeer(2, b.boundAddress());
        RecordingInbound.next(refusals.connected);
        b.removePeer(1);
        assertThat(RecordingInbound.next(refusals.texts)).isEqualTo("2 REMOVED node 1 was removed from the cluster");
        b.setPeer(1, a.boundAddress());
        RecordingInbound.next(refusals.connected);
    }

    @Test
    void aReceiverWithAnUnknownDataDirectoryIsRefused() throws Exception {
        TcpTransport b = open(config(2), new RecordingInbound());
        Refusals refusals = new Refusals();
        TcpTransport a = open(
                config(1).listener(refusals).admission(new Admission() {
                    @Override
                    public Verdict admitReceiver(long node, long incarnation) {
                        return Verdict.refused(RefusalCode.INCARNATION, "incarnation " + incarnation);
                    }
                }),
                inbound);
        a.setPeer(2, b.boundAddress());
        assertThat(RecordingInbound.next(refusals.texts)).isEqualTo("2 INCARNATION incarnation 1002");
    }

    @Test
    void anAcceptedStreamTellsTheIncarnationAndShowsSignsOfLife() throws Exception {
        TcpTransport transport = open(config(1).silenceTimeout(Duration.ofMillis(200)), inbound);
        RawPeer peer = peer(transport, FrameConnection.PREFACE).send(hello(handshake()));
        assertThat(peer.answer()).isEqualTo(new HandshakeReply(Verdict.ACCEPTED, 1001));
        assertThat(peer.answer().verdict()).isEqualTo(Verdict.ACCEPTED);
        assertThat(peer.answer().verdict()).isEqualTo(Verdict.ACCEPTED);
    }

    @Test
    void aPeerThatFallsSilentIsGivenUpAndDialledAgain() throws Exception {
        Refusals refusals = new Refusals();
        // The receiver's signs of life come every quarter of an hour, the sender waits a moment only.
        TcpTransport b = open(config(2).silenceTimeout(Duration.ofHours(1)), new RecordingInbound());
        TcpTransport a = open(config(1).listener(refusals).silenceTimeout(Duration.ofMillis(300)), inbound);
        a.setPeer(2, b.boundAddress());
        RecordingInbound.next(refusals.connected);
        assertThat(RecordingInbound.next(inbound.unreachable)).isEqualTo(2);
        RecordingInbound.next(refusals.connected);
    }

    @Test
    void aStreamOfTheSameNodeReplacesTheOlderOne() throws Exception {
        TcpTransport transport = open(config(1), inbound);
        RawPeer older = peer(transport, FrameConnection.PREFACE).send(hello(handshake()));
        older.answer();
        RawPeer newer = peer(transport, FrameConnection.PREFACE).send(hello(handshake()));
        newer.answer();
        assertThat(older.end().text()).isEqualTo("node 2 opened a newer stream");
        newer.send(batch(heartbeat(2, 1, 5)));
        assertThat(inbound.next().commit()).isEqualTo(5);
    }

    @Test
    void streamsOfPeersAreLetInOnceTheNodeWasStarted() throws Exception {
        TcpTransport transport = TcpTransport.bind(config(1).build());
        opened.add(transport);
        RawPeer early = peer(transport, FrameConnection.PREFACE).send(hello(handshake()));
        assertThat(early.end().code()).isEqualTo(StatusCode.UNAVAILABLE);
        transport.start(inbound);
        assertThat(peer(transport, FrameConnection.PREFACE)
                        .send(hello(handshake()))
                        .answer()
                        .verdict())
                .isEqualTo(Verdict.ACCEPTED);
    }

    private void assertStreamEnds(LazilySerializedPayload afterHandshake, String text) throws Exception {
        TcpTransport transport = open(config(1).maxFrameMessages(3), inbound);
        RawPeer peer = peer(transport, FrameConnection.PREFACE).send(hello(handshake()));
        peer.answer();
        CallStatus status = peer.send(afterHandshake).end();
        assertThat(status.code()).isEqualTo(StatusCode.INVALID_ARGUMENT);
        assertThat(status.text()).contains(text);
        assertThat(inbound.messages).isEmpty();
    }

    @Test
    void aMessageInAnothersNameEndsTheStream() throws Exception {
        assertStreamEnds(batch(heartbeat(2, 1, 0), heartbeat(3, 1, 0)), "Message.from: 3 is not the sender 2");
    }

    @Test
    void aReadIndexThatAnOlderFollowerPassesOnIsDroppedAndEndsNoStream() throws Exception {
        RawPeer peer = peer(open(config(1), inbound), FrameConnection.PREFACE).send(hello(handshake()));
        peer.answer();
        List<Entry> question = List.of(Entry.normal(new byte[] {1}));

        peer.send(batch(new Message.ReadIndex(3, 1, question), new Message.ReadIndex(2, 1, question)));
        peer.send(batch(heartbeat(2, 1, 0)));

        assertThat(inbound.next()).isEqualTo(new Message.ReadIndex(2, 1, question));
        assertThat(inbound.next()).isEqualTo(heartbeat(2, 1, 0));
    }

    @Test
    void aMessageToAnotherNodeEndsTheStream() throws Exception {
        assertStreamEnds(batch(heartbeat(2, 9, 0)), "Message.to: 9 is not this node, 1");
    }

    @Test
    void anOrderThatNeverLeavesANodeEndsTheStream() throws Exception {
        assertStreamEnds(batch(new Message.Hup()), "Message.type: MsgHup is a local message and must not be sent");
    }

    @Test
    void aSnapshotWithoutItsDataEndsTheStream() throws Exception {
        assertStreamEnds(batch(install(2, 1)), "MsgSnap is only allowed in a snapshot transfer");
    }

    @Test
    void aMessageOfAnotherGroupIsNotSent() throws Exception {
        TcpTransport transport = open(config(1), new RecordingInbound());
        assertThatThrownBy(() -> transport.send(2, heartbeat(1, 2, 0)))
                .hasMessageContaining("this transport carries group 0, not group 2");
    }

    @Test
    void aBatchOfAnotherGroupEndsTheStream() throws Exception {
        assertStreamEnds(
                LazilySerializedPayload.of(BATCHES, new Batch(4, List.of(heartbeat(2, 1, 0)), List.of())),
                "Batch.group: 4 differs from the handshake's group 0");
    }

    @Test
    void tooManyMessagesInABatchEndTheStream() throws Exception {
        Message one = heartbeat(2, 1, 0);
        assertStreamEnds(batch(one, one, one, one), "more than 3 messages");
    }

    @Test
    void tooManyNotesInABatchEndTheStream() throws Exception {
        byte[] note = {1};
        assertStreamEnds(
                LazilySerializedPayload.of(BATCHES, new Batch(0, List.of(), List.of(note, note, note, note))),
                "more than 3 notes");
    }

    @Test
    void damagedBytesEndTheStream() throws Exception {
        assertStreamEnds(LazilySerializedPayload.of(new byte[] {0x12, 0x7f, 1}), "Batch.messages");
    }

    @Test
    void somethingElseThanAHandshakeEndsTheStream() throws Exception {
        TcpTransport transport = open(config(1), inbound);
        CallStatus status =
                peer(transport, FrameConnection.PREFACE).send(new byte[] {8, 1}).end();
        assertThat(status.code()).isEqualTo(StatusCode.INVALID_ARGUMENT);
        assertThat(status.text()).contains("Handshake.magic");
    }

    @Test
    void aStreamWithoutAHandshakeEnds() throws Exception {
        TcpTransport transport = open(config(1).handshakeTimeout(Duration.ofMillis(100)), inbound);
        CallStatus status = peer(transport, FrameConnection.PREFACE).end();
        assertThat(status.code()).isEqualTo(StatusCode.DEADLINE_EXCEEDED);
        assertThat(status.text()).isEqualTo("no handshake within 100 ms");
    }

    @Test
    void aFrameAboveTheLimitEndsTheStream() throws Exception {
        TcpTransport transport = open(config(1).maxFrameBytes(1 << 20).chunkBytes(1 << 10), inbound);
        RawPeer peer = peer(transport, FrameConnection.PREFACE).send(hello(handshake()));
        peer.answer();
        peer.send(batch(append(2, 1, 5, new byte[1 << 20])));
        assertThat(peer.end().isOk()).isFalse();
        assertThat(inbound.messages).isEmpty();
    }

    @Test
    void theLongestEntryFitsAndALongerOneIsNotSent() throws Exception {
        RecordingInbound receiving = new RecordingInbound();
        TcpTransport b = open(config(2).maxFrameBytes(1 << 20).chunkBytes(1 << 10), receiving);
        Refusals refusals = new Refusals();
        TcpTransport a =
                open(config(1).maxFrameBytes(1 << 20).chunkBytes(1 << 10).listener(refusals), inbound);
        a.setPeer(2, b.boundAddress());
        RecordingInbound.next(refusals.connected);
        a.send(0, append(1, 2, 5, new byte[1 << 20]));
        assertThat(RecordingInbound.next(inbound.unreachable)).isEqualTo(2);
        int longest = (1 << 20) - 2 * Batch.OVERHEAD_BYTES;
        a.send(0, append(1, 2, Long.MAX_VALUE, new byte[longest]));
        a.flush();
        assertThat(receiving.next().entries().get(0).payloadSize()).isEqualTo(longest);
    }

    @Test
    void aFullQueueDropsAndReportsOnce() throws Exception {
        RecordingInbound receiving = new RecordingInbound();
        TcpTransport b = open(config(2), receiving);
        Refusals refusals = new Refusals();
        int limit = 1 << 20;
        TcpTransport a = open(config(1).maxQueueBytes(limit).listener(refusals), inbound);
        a.setPeer(2, b.boundAddress());
        RecordingInbound.next(refusals.connected);
        receiving.fill();
        byte[] data = new byte[64 << 10];
        long sent = 0;
        while (inbound.unreachable.isEmpty()) {
            a.send(0, append(1, 2, ++sent, data));
            a.flush();
            assertThat(sent * data.length).as("bytes that somebody holds").isLessThan(16 << 20);
        }
        // The sockets go on taking some: 25 MB are more than all of their buffers.
        for (int i = 0; i < 400; i++) {
            a.send(0, append(1, 2, ++sent, data));
            a.flush();
        }
        receiving.makeRoom();
        // Small enough for what is left in the queue, whatever it holds.
        a.send(0, append(1, 2, sent + 1, new byte[0]));
        a.flush();

        long before = 0;
        long dropped = 0;
        while (before <= sent) {
            long index = receiving.next().index() + 1;
            assertThat(index).as("in their order").isGreaterThan(before);
            dropped += index - before - 1;
            before = index;
        }
        assertThat(dropped).isGreaterThan(50);
        // One, and another each time that the sockets have taken all that waited.
        assertThat(inbound.unreachable.size()).as("reports").isBetween(1, (int) dropped / 4);
    }

    private RawPeer announce(TcpTransport transport, long size) {
        return peer(transport, FrameConnection.SNAPSHOT)
                .send(LazilySerializedPayload.of(HEADS, new SnapshotHead(handshake(), install(2, 1), size, 0)));
    }

    private RawPeer snapshot(TcpTransport transport, long size) throws Exception {
        RawPeer peer = announce(transport, size);
        assertHolds(peer, new byte[0]);
        return peer;
    }

    private static void assertHolds(RawPeer peer, byte... data) throws Exception {
        assertThat(peer.snapshotAnswer())
                .isEqualTo(new SnapshotReply(new HandshakeReply(Verdict.ACCEPTED, 1001), data.length, checksum(data)));
    }

    private static LazilySerializedPayload chunk(long position, byte... data) {
        return LazilySerializedPayload.of(SnapshotChunk.CODEC, SnapshotChunk.of(position, data));
    }

    private static LazilySerializedPayload end(long position, byte... data) {
        return LazilySerializedPayload.of(SnapshotChunk.CODEC, SnapshotChunk.end(position, checksum(data)));
    }

    private static long checksum(byte... data) {
        CRC32C checksum = new CRC32C();
        checksum.update(data);
        return checksum.getValue();
    }

    private void assertDataLoss(RawPeer peer, String text) throws Exception {
        CallStatus status = peer.end();
        assertThat(status.code()).isEqualTo(StatusCode.DATA_LOSS);
        assertThat(status.text()).contains(text);
        assertThat(snapshots.data(METADATA.id())).isNull();
        assertThat(inbound.messages).isEmpty();
    }

    @Test
    void aSoundSnapshotIsAccepted() throws Exception {
        TcpTransport transport = open(config(1), inbound);
        byte[] data = {1, 2, 3, 4};
        RawPeer peer = snapshot(transport, 4)
                .send(chunk(0, (byte) 1, (byte) 2))
                .send(chunk(2, (byte) 3, (byte) 4))
                .send(end(4, data))
                .finish();
        assertHolds(peer, data);
        assertThat(peer.end().isOk()).isTrue();
        assertThat(snapshots.data(METADATA.id())).containsExactly(1, 2, 3, 4);
        assertThat(inbound.next()).isEqualTo(install(2, 1));
    }

    @Test
    void damagedSnapshotDataIsRefused() throws Exception {
        TcpTransport transport = open(config(1), inbound);
        assertDataLoss(
                snapshot(transport, 2).send(chunk(0, (byte) 1, (byte) 2)).send(end(2, (byte) 1, (byte) 3)),
                "SnapshotChunk.checksum");
    }

    @Test
    void missingSnapshotDataIsRefused() throws Exception {
        TcpTransport transport = open(config(1), inbound);
        assertDataLoss(
                snapshot(transport, 3).send(chunk(0, (byte) 1, (byte) 2)).send(end(2, (byte) 1, (byte) 2)),
                "SnapshotHead.size_bytes: 3, but 2 bytes arrived");
    }

    @Test
    void surplusSnapshotDataIsRefused() throws Exception {
        TcpTransport transport = open(config(1), inbound);
        assertDataLoss(
                snapshot(transport, 1).send(chunk(0, (byte) 1, (byte) 2)), "more data than the announced 1 bytes");
    }

    @Test
    void aSnapshotThatEndsEarlyIsRefused() throws Exception {
        TcpTransport transport = open(config(1), inbound);
        assertDataLoss(
                snapshot(transport, 2).send(chunk(0, (byte) 1)).finish(), "the stream ended before the last chunk");
    }

    @Test
    void aSnapshotThatStallsIsGivenUp() throws Exception {
        TcpTransport transport = open(config(1).snapshotStallTimeout(Duration.ofMillis(200)), inbound);
        CallStatus status = snapshot(transport, 2).send(chunk(0, (byte) 1)).end();
        assertThat(status.code()).isEqualTo(StatusCode.DEADLINE_EXCEEDED);
        assertThat(status.text()).isEqualTo("no progress for 200 ms");
    }

    @Test
    void onlySoManySnapshotsArriveAtOnce() throws Exception {
        TcpTransport transport = open(config(1).maxIncomingSnapshots(1), inbound);
        RawPeer first = snapshot(transport, 2);
        Handshake other = new Handshake(Handshake.VERSION, CLUSTER, 0, 3, 1003, 1, "", List.of(), "", "");
        RawPeer second = peer(transport, FrameConnection.SNAPSHOT)
                .send(LazilySerializedPayload.of(HEADS, new SnapshotHead(other, install(3, 1), 2, 0)));
        assertThat(second.end().code()).isEqualTo(StatusCode.RESOURCE_EXHAUSTED);
        first.send(chunk(0, (byte) 1, (byte) 2)).send(end(2, (byte) 1, (byte) 2));
        assertHolds(first, (byte) 1, (byte) 2);
    }

    @Test
    void aSnapshotThatCannotBeStoredIsReportedToBothSides() throws Exception {
        BlockingQueue<StorageException> failures = new LinkedBlockingQueue<>();
        SnapshotStore broken = new MemorySnapshotStore() {
            @Override
            public Sink create(long group, SnapshotMetadata metadata) throws StorageException {
                throw new StorageException("the disk is gone");
            }
        };
        TcpTransport transport = open(
                config(1).snapshots(broken).listener(new TransportListener() {
                    @Override
                    public void storageFailed(StorageException failure) {
                        failures.add(failure);
                    }
                }),
                inbound);
        assertThat(announce(transport, 2).end().text()).contains("the disk is gone");
        assertThat(RecordingInbound.next(failures)).hasMessage("the disk is gone");
    }

    @Test
    void aSnapshotThatCannotBeReadToItsEndIsReported() throws Exception {
        MemorySnapshotStore damaged = new MemorySnapshotStore() {
            @Override
            protected InputStream read(byte[] data) {
                return new FilterInputStream(new ByteArrayInputStream(data)) {
                    private int left = 600_000;

                    @Override
                    public int read(byte[] target, int offset, int length) throws IOException {
                        if (left == 0) {
                            throw new IOException("bad checksum");
                        }
                        int read = super.read(target, offset, Math.min(left, length));
                        left -= read;
                        return read;
                    }
                };
            }
        };
        damaged.put(METADATA, new byte[1_000_000]);
        RecordingInbound receiving = new RecordingInbound();
        TcpTransport b = open(config(2), receiving);
        TcpTransport a = open(config(1).snapshots(damaged), inbound);
        a.setPeer(2, b.boundAddress());
        a.send(0, install(1, 2));
        assertThat(RecordingInbound.next(inbound.snapshots)).isEqualTo(new RecordingInbound.SnapshotResult(2, true));
        assertThat(receiving.messages).isEmpty();
        assertThat(snapshots.data(METADATA.id())).isNull();
    }

    @Test
    void aSnapshotIsReportedWhenItsReceiverVanishesAndASecondOneIsNotStarted() throws Exception {
        MemorySnapshotStore sending = new MemorySnapshotStore();
        sending.put(METADATA, new byte[1_000_000]);
        RecordingInbound receiving = new RecordingInbound();
        TcpTransport b = open(config(2), receiving);
        TcpTransport a = open(config(1).snapshots(sending).snapshotResumeTimeout(Duration.ofMillis(500)), inbound);
        a.setPeer(2, b.boundAddress());
        receiving.fill();
        a.send(0, install(1, 2));
        receiving.awaitRefusals();
        a.send(0, install(1, 2));
        assertThat(RecordingInbound.next(inbound.snapshots)).isEqualTo(new RecordingInbound.SnapshotResult(2, true));
        b.close();
        assertThat(RecordingInbound.next(inbound.snapshots)).isEqualTo(new RecordingInbound.SnapshotResult(2, true));
    }

    @Test
    void garbageOnThePortIsClosedAndOthersAreServed() throws Exception {
        TcpTransport transport = open(config(1), inbound);
        HostPort address = HostPort.parse(transport.boundAddress(), "address");
        long seed = 42;
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        for (int i = 0; i < 20; i++) {
            byte[] garbage = new byte[1 + random.nextInt(2_000)];
            random.nextBytes(garbage);
            try (Socket socket = new Socket(InetAddress.getByName(address.host()), address.port())) {
                socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(RecordingInbound.PATIENCE_SECONDS));
                assertClosed(socket, garbage);
            }
        }
        assertThat(peer(transport, FrameConnection.PREFACE)
                        .send(hello(handshake()))
                        .answer()
                        .verdict())
                .isEqualTo(Verdict.ACCEPTED);
    }

    @Test
    void aConnectionThatSaysNothingIsClosed() throws Exception {
        TcpTransport transport = open(config(1).handshakeTimeout(Duration.ofMillis(200)), inbound);
        HostPort address = HostPort.parse(transport.boundAddress(), "address");
        try (Socket socket = new Socket(InetAddress.getByName(address.host()), address.port())) {
            socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(RecordingInbound.PATIENCE_SECONDS));
            assertClosed(socket, new byte[0]);
        }
    }

    private static void assertClosed(Socket socket, byte[] garbage) {
        try {
            socket.getOutputStream().write(garbage);
            // Whatever the server says, it ends; a read that times out would throw.
            while (socket.getInputStream().read() >= 0) {}
        } catch (IOException e) {
            // A reset is an end too.
            assertThat(e).isNotInstanceOf(SocketTimeoutException.class);
        }
    }

    @Test
    void aCallbackThatThrowsEndsTheStreamAndNotTheTransport() throws Exception {
        TcpTransport transport = open(
                config(1).admission(new Admission() {
                    @Override
                    public Verdict admit(Handshake handshake, Connection connection) {
                        if (handshake.node() == 8) {
                            throw new IllegalStateException("thrown on purpose by a test");
                        }
                        return Verdict.ACCEPTED;
                    }
                }),
                inbound);
        Handshake unlucky = new Handshake(Handshake.VERSION, CLUSTER, 0, 8, 1008, 1, "", List.of(), "", "");
        assertThat(peer(transport, FrameConnection.PREFACE)
                        .send(hello(unlucky))
                        .end()
                        .code())
                .isEqualTo(StatusCode.INTERNAL);
        assertThat(peer(transport, FrameConnection.PREFACE)
                        .send(hello(handshake()))
                        .answer()
                        .verdict())
                .isEqualTo(Verdict.ACCEPTED);
    }

    @Test
    void aListenerThatThrowsCostsTheConnectionAndNotTheLink() throws Exception {
        RecordingInbound receiving = new RecordingInbound();
        TcpTransport b = open(config(2), receiving);
        CountDownLatch attempts = new CountDownLatch(2);
        TcpTransport a = open(
                config(1).listener(new TransportListener() {
                    @Override
                    public void connected(long peer, long incarnation) {
                        attempts.countDown();
                        if (attempts.getCount() > 0) {
                            throw new IllegalStateException("thrown on purpose by a test");
                        }
                    }
                }),
                inbound);
        a.setPeer(2, b.boundAddress());
        assertThat(attempts.await(RecordingInbound.PATIENCE_SECONDS, TimeUnit.SECONDS))
                .isTrue();
        a.send(0, heartbeat(1, 2, 6));
        a.flush();
        assertThat(receiving.next().commit()).isEqualTo(6);
    }

    @Test
    void closingLeavesNoThreads() throws Exception {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        TcpTransport a = open(config(1), inbound);
        RecordingInbound receiving = new RecordingInbound();
        Refusals refusals = new Refusals();
        TcpTransport b = open(config(2).listener(refusals), receiving);
        a.setPeer(2, b.boundAddress());
        b.setPeer(1, a.boundAddress());
        RecordingInbound.next(refusals.connected);
        b.send(0, heartbeat(2, 1, 0));
        b.flush();
        inbound.next();
        a.call(b.boundAddress(), 1, new byte[0], Duration.ofSeconds(10))
                .exceptionally(failure -> new byte[0])
                .get();
        a.close();
        b.close();
        Set<Thread> after = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !before.contains(thread))
                .collect(Collectors.toSet());
        for (Thread thread : after) {
            thread.join(TimeUnit.SECONDS.toMillis(RecordingInbound.PATIENCE_SECONDS));
            assertThat(thread.isAlive()).as(thread.getName()).isFalse();
        }
    }

    @Test
    void aPortInUseIsNamed() throws Exception {
        TcpTransport a = open(config(1), inbound);
        assertThatThrownBy(() -> TcpTransport.bind(
                        config(2).listenAddress(a.boundAddress()).build()))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(a.boundAddress() + ": Address already in use");
    }
}
