package dev.coracle.transport.tcp;

import static dev.coracle.contracts.RecordingInbound.next;
import static dev.coracle.contracts.TransportContract.METADATA;
import static dev.coracle.contracts.TransportContract.append;
import static dev.coracle.contracts.TransportContract.heartbeat;
import static dev.coracle.contracts.TransportContract.install;
import static dev.coracle.transport.tcp.TcpTransportTest.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.contracts.MemorySnapshotStore;
import dev.coracle.contracts.RecordingInbound;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Message;
import dev.coracle.transport.tcp.internal.endpoint.TcpClient;
import dev.coracle.transport.tcp.internal.endpoint.TcpTransport;
import dev.coracle.transport.tcp.internal.frames.FrameConnection;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistry;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.streams.MultiGroupSendQueue;
import dev.coracle.transport.tcp.internal.streams.SendQueue.Queued;
import dev.coracle.transport.tcp.internal.wire.Batch;
import dev.coracle.transport.tcp.internal.wire.CallPart;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import dev.coracle.transport.tcp.internal.wire.HandshakeCodec;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.tcp.internal.wire.MultiGroupBatchCodec;
import dev.coracle.transport.tcp.internal.wire.SnapshotHead;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Many groups on the transports of hosts. */
@ParameterizedClass
@EnumSource(Security.class)
@Tag("slow")
@Tag("jdk")
class HostTransportTest {
    private static final Duration PATIENCE = Duration.ofSeconds(RecordingInbound.PATIENCE_SECONDS);
    private static final MultiGroupBatchCodec FRAMES = new MultiGroupBatchCodec(EtcdCodec.INSTANCE.messages(), 1_000);
    private static final byte[] NOTE = {'n'};
    private static final int HELD = 1;

    @Parameter
    Security security;

    private final List<Host> hosts = new ArrayList<>();

    @AfterEach
    void closeAll() {
        hosts.forEach(host -> host.transport.close());
    }

    private static long member(long group, long host) {
        return group << 32 | host;
    }

    private TcpSettingsBuilder config(long id) {
        return security.config(id, "127.0.0.1:0", new MemorySnapshotStore()).host(true);
    }

    private record Replica(TcpTransport.Group transport, RecordingInbound inbound, MemorySnapshotStore snapshots) {}

    private final class Host {
        final long id;
        final TcpTransport transport;
        final RecordingInbound root = new RecordingInbound();
        final BlockingQueue<CallHandler.Responder> held = new LinkedBlockingQueue<>();

        Host(long id, TcpSettingsBuilder config) throws IOException {
            this.id = id;
            transport = TcpTransport.bind(config.build());
            transport.start(root);
            hosts.add(this);
        }

        Host(long id) throws IOException {
            this(id, config(id));
        }

        Replica attach(long group) {
            MemorySnapshotStore snapshots = new MemorySnapshotStore();
            TcpTransport.Group attached = transport.attach(
                    group, member(group, id), 1000 + group, snapshots, (from, kind, request, reply) -> {
                        if (kind == HELD) {
                            held.add(reply);
                        } else {
                            reply.answer(new byte[] {(byte) group, (byte) (from >> 32)});
                        }
                    });
            RecordingInbound inbound = new RecordingInbound();
            attached.start(inbound);
            return new Replica(attached, inbound, snapshots);
        }

        void connect(Host other) throws InterruptedException {
            transport.setPeer(other.id, other.transport.boundAddress());
            do {
                transport.send(0, new Message.Heartbeat(id, other.id, 3, 0, RecordingInbound.GREETING));
                transport.flushAll();
            } while (other.root.greetings.poll(20, TimeUnit.MILLISECONDS) == null);
            other.root.greetings.clear();
        }
    }

    @Test
    void eachGroupGetsItsOwnMessagesWhateverBecomesOfTheOthers() throws Exception {
        Host a = new Host(1);
        Host b = new Host(2);
        Replica full = b.attach(5);
        Replica healthy = b.attach(7);
        full.inbound.fill();
        a.connect(b);
        a.attach(5).transport.send(0, heartbeat(member(5, 1), member(5, 2), 1));
        a.attach(6).transport.send(0, heartbeat(member(6, 1), member(6, 2), 2));
        Replica sender = a.attach(7);
        sender.transport.send(0, heartbeat(member(7, 1), member(8, 2), 3));
        sender.transport.sendNote(0, member(8, 2), new byte[] {'x'});
        sender.transport.sendNote(0, member(7, 2), NOTE);
        sender.transport.send(0, heartbeat(member(7, 1), member(7, 2), 4));
        a.transport.flushAll();
        assertThat(healthy.inbound.next()).isEqualTo(heartbeat(member(7, 1), member(7, 2), 4));
        assertThat(healthy.inbound.notes).containsExactly(new RecordingInbound.Note(0, member(7, 1), "n"));
        sender.transport.send(0, heartbeat(member(7, 1), member(7, 2), 5));
        a.transport.flushAll();
        assertThat(healthy.inbound.next().commit()).isEqualTo(5);

        b.transport.close();
        assertThat(next(sender.inbound.unreachable)).isEqualTo(member(7, 2));
        assertThat(next(sender.inbound.refusing)).isEqualTo(member(7, 2));
        assertThat(next(a.root.refusing)).isEqualTo(2);
        sender.transport.send(0, heartbeat(member(7, 1), member(7, 2), 6));
        a.transport.flushAll();
        assertThat(sender.inbound.unreachable).isEmpty();
    }

    @Test
    void aMessageInTheNameOfAnotherHostEndsTheStream() throws Exception {
        Host a = new Host(1);
        Replica replica = a.attach(7);
        try (RawPeer peer = new RawPeer(security, a.transport.boundAddress(), FrameConnection.PREFACE)) {
            peer.send(LazilySerializedPayload.of(
                            HandshakeCodec.INSTANCE, new Handshake(1, CLUSTER, -1, 2, 1002, 1, "", List.of(), "", "")))
                    .send(LazilySerializedPayload.of(
                            FRAMES,
                            List.of(new Batch(7, List.of(heartbeat(member(7, 3), member(7, 1), 1)), List.of()))));
            assertThat(peer.end().text()).endsWith("is not the sender 2");
        }
        assertThat(replica.inbound.messages).isEmpty();
    }

    @Test
    void aRequestOfAMemberWithoutAHostIsRefused() throws Exception {
        Host a = new Host(1);
        a.attach(7);
        try (RawPeer peer = new RawPeer(security, a.transport.boundAddress(), FrameConnection.CALLS)) {
            byte[] request = CallRequest.CODEC.encode(new CallRequest(1007, member(7, 0), 0, Bytes.EMPTY, ""));
            peer.send(CallPart.CODEC.encode(List.of(CallPart.greeting(1 << 20, false))))
                    .send(CallPart.CODEC.encode(List.of(CallPart.request(1, request))));
            RecordingInbound.next(peer.answers);
            assertThat(CallPart.CODEC
                            .decode(RecordingInbound.next(peer.answers))
                            .get(0)
                            .text())
                    .endsWith("have the id of a host as its lower half");
        }
    }

    @Test
    void hostsAndSingleMembersRefuseEachOther() throws Exception {
        Host host = new Host(1);
        Host single = new Host(2, config(2).host(false));
        try (RawPeer toHost = new RawPeer(security, host.transport.boundAddress(), FrameConnection.PREFACE);
                RawPeer toSingle = new RawPeer(security, single.transport.boundAddress(), FrameConnection.PREFACE)) {
            toHost.send(LazilySerializedPayload.of(
                    HandshakeCodec.INSTANCE, new Handshake(1, CLUSTER, 0, 2, 1002, 1, "", List.of(), "", "")));
            toSingle.send(LazilySerializedPayload.of(
                    HandshakeCodec.INSTANCE, new Handshake(1, CLUSTER + 1, -1, 1, 1001, 2, "", List.of(), "", "")));
            assertThat(toHost.answer().verdict().text()).contains("the caller is a single member");
            assertThat(toSingle.answer().verdict().text()).contains("the caller is a host");
        }
        assertThatThrownBy(() -> single.attach(7)).isInstanceOf(UnsupportedOperationException.class);
    }

    @Test
    void snapshotsOfManyGroupsFromTwoHostsShareTheLimitAndReachTheirStores() throws Exception {
        Host joined = new Host(3, config(3).maxIncomingSnapshots(2));
        List<Host> leaders = List.of(new Host(1), new Host(2));
        for (Host leader : leaders) {
            leader.connect(joined);
        }
        List<Replica> senders = new ArrayList<>();
        List<Replica> receivers = new ArrayList<>();
        for (int group = 1; group <= 64; group++) {
            Host leader = leaders.get(group % 2);
            Replica sender = leader.attach(group);
            senders.add(sender);
            receivers.add(joined.attach(group));
            sender.snapshots.put(METADATA, new byte[] {(byte) group});
            sender.transport.send(0, install(member(group, leader.id), member(group, 3)));
            leader.transport.cancelSnapshots(0);
        }
        for (int group = 1; group <= 64; group++) {
            Replica receiver = receivers.get(group - 1);
            assertThat(next(senders.get(group - 1).inbound.snapshots))
                    .isEqualTo(new RecordingInbound.SnapshotResult(member(group, 3), false));
            assertThat(receiver.inbound.next()).isEqualTo(install(member(group, 1 + group % 2), member(group, 3)));
            assertThat(receiver.snapshots.data(METADATA.id())).containsExactly(group);
        }
        receivers.get(1).transport.close();
        senders.get(1).transport.send(0, install(member(2, 1), member(2, 3)));
        assertThat(next(senders.get(1).inbound.snapshots).failed()).isTrue();
    }

    @Test
    void requestsSelectTheirGroupAndAFloodLeavesRoom() throws Exception {
        Host a = new Host(1);
        Host b = new Host(2, config(2).maxCalls(16));
        String address = b.transport.boundAddress();
        Replica flooded = b.attach(5);
        b.attach(7);
        TcpClient flooder = a.attach(5).transport.client();
        List<CompletableFuture<byte[]>> open = new ArrayList<>();
        List<CallHandler.Responder> held = new ArrayList<>();
        // Three quarters of the 20 requests that members may have open.
        for (int i = 0; i < 15; i++) {
            open.add(flooder.call(address, HELD, NOTE, PATIENCE));
            held.add(next(b.held));
        }
        assertThatThrownBy(() -> flooder.call(address, HELD, NOTE, PATIENCE).join())
                .hasMessageContaining("used up its share");
        TcpClient other = a.attach(7).transport.client();
        assertThat(other.callInBundle(1007, address, 0, NOTE, PATIENCE).join()).containsExactly(7, 7);
        held.forEach(reply -> reply.answer(NOTE));
        open.forEach(CompletableFuture::join);
        assertThat(flooder.call(address, 0, NOTE, PATIENCE).join()).containsExactly(5, 5);

        flooded.transport.detach();
        assertThatThrownBy(() -> flooder.call(address, 0, NOTE, PATIENCE).join())
                .hasMessageContaining("no group with that cluster id");
        b.attach(5);
        flooded.transport.detach();
        assertThat(flooder.call(address, 0, NOTE, PATIENCE).join()).containsExactly(5, 5);
        assertThatThrownBy(() -> b.attach(5)).hasMessageContaining("is attached already");
    }

    @Test
    void floodedGroupsNeitherDisplaceNorDelayAHeartbeat() throws Exception {
        TcpSettings config = config(1).maxQueueBytes(4 << 20).build();
        LocalGroupRegistry groups = new LocalGroupRegistry(config);
        MultiGroupSendQueue queue = new MultiGroupSendQueue(config);
        for (long id = 1; id <= 5; id++) {
            LocalGroupRegistration group = groups.attach(id, 1, 1000 + id, config.snapshots, config.callHandler);
            RecordingInbound inbound = new RecordingInbound();
            group.inbox.start(inbound);
            for (int i = 0; i < 10; i++) {
                queue.add(group, new Queued(2, append(1, 2, 1, NOTE), null, 256 << 10));
            }
            assertThat(inbound.unreachable).containsExactly(2L);
        }
        queue.add(groups.root, new Queued(2, heartbeat(1, 2, 0), null, 20));
        List<Long> order = new ArrayList<>();
        while (!queue.isEmpty()) {
            FRAMES.decode(queue.nextFrame().toByteArray()).forEach(batch -> order.add(batch.group()));
        }
        assertThat(order).containsExactly(0L, 1L, 2L, 3L, 4L, 1L, 2L, 3L, 4L, 1L, 2L, 3L, 4L, 1L, 2L, 3L, 4L);
    }

    /** The bytes are those that the first version with hosts wrote. Handshakes now also state a level. */
    @Test
    void theFormatsOfHostsStayTheSame() throws Exception {
        List<Batch> frame = List.of(
                new Batch(0, List.of(heartbeat(1, 2, 9)), List.of()),
                new Batch(7, List.of(), List.of(NOTE), member(1, 1), member(1, 2)));
        String frameHex = "0a16121408081002180120032800300040095000580068000a1108071a016e208180808010288280808010";
        SnapshotHead head =
                new SnapshotHead(new Handshake(1, CLUSTER, -1, 1, 1001, 2, "", List.of(), "", ""), install(1, 2), 5, 7);
        String headHex = "0a200880cab19b96ccdcb7431001184d20ffffffffffffffffff01280130e9073802122608071002"
                + "180120032800300040004a10120e0a0808010802080328001028180350005800680018052007";
        SnapshotHead.Format heads = new SnapshotHead.Format(EtcdCodec.INSTANCE.messages());
        assertThat(HexFormat.of().formatHex(FRAMES.encode(frame))).isEqualTo(frameHex);
        assertThat(FRAMES.decode(HexFormat.of().parseHex(frameHex)))
                .usingRecursiveComparison()
                .isEqualTo(frame);
        String withLevel = headHex.replace("0a2008", "0a2208").replace("e9073802", "e9073802680b");
        assertThat(HexFormat.of().formatHex(heads.encode(head))).isEqualTo(withLevel);
        assertThat(heads.decode(HexFormat.of().parseHex(withLevel))).isEqualTo(head);
    }
}
