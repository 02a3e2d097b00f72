package dev.coracle.transport.tcp;

import static dev.coracle.contracts.TransportContract.append;
import static dev.coracle.contracts.TransportContract.heartbeat;
import static dev.coracle.contracts.TransportContract.install;
import static dev.coracle.transport.tcp.TcpTransportTest.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.contracts.MemorySnapshotStore;
import dev.coracle.contracts.RecordingInbound;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Message;
import dev.coracle.testsupport.Mutations;
import dev.coracle.transport.tcp.internal.endpoint.TcpTransport;
import dev.coracle.transport.tcp.internal.frames.FrameConnection;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.spi.RefusalCode;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import dev.coracle.transport.tcp.internal.wire.Batch;
import dev.coracle.transport.tcp.internal.wire.CallPart;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import dev.coracle.transport.tcp.internal.wire.HandshakeCodec;
import dev.coracle.transport.tcp.internal.wire.HandshakeReply;
import dev.coracle.transport.tcp.internal.wire.MultiGroupBatchCodec;
import dev.coracle.transport.tcp.internal.wire.RequestBatchCodec;
import dev.coracle.transport.tcp.internal.wire.SnapshotChunk;
import dev.coracle.transport.tcp.internal.wire.SnapshotHead;
import dev.coracle.transport.tcp.internal.wire.SnapshotReply;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Real frames with bytes changed, first each format alone, then all of them at a port: whoever sends them gets an end, and
 * everybody else goes on.
 */
@Tag("slow")
@Tag("jdk")
class HostileStreamsTest {
    private static final long SEED = 20_261_127;
    private static final int ROUNDS = 5_000;
    private static final int CALLS = 40;

    private static final ProtobufCodec<Message> MESSAGES = EtcdCodec.INSTANCE.messages();
    private static final ProtobufCodec<Batch> BATCHES = new Batch.Format(MESSAGES, 100);
    private static final ProtobufCodec<SnapshotHead> HEADS = new SnapshotHead.Format(MESSAGES);

    private static final byte[] DATA = {1, 2, 3, 4, 5, 6, 7, 8};

    private static Handshake handshake(long node) {
        return new Handshake(Handshake.VERSION, CLUSTER, 0, node, 1000 + node, 1, "127.0.0.1:1", List.of(), "", "");
    }

    private static Batch batch() {
        return new Batch(
                0,
                List.of(append(2, 1, 10, DATA), heartbeat(2, 1, 3), append(2, 1, 11, new byte[200])),
                List.of(new byte[] {1, 2, 3}));
    }

    private static SnapshotHead head() {
        return new SnapshotHead(handshake(2), install(2, 1), DATA.length, 0);
    }

    private static SnapshotChunk end() {
        CRC32C checksum = new CRC32C();
        checksum.update(DATA);
        return SnapshotChunk.end(DATA.length, checksum.getValue());
    }

    private static <T> void mutate(Mutations mutations, ProtobufCodec<T> codec, T sample) {
        byte[] sound = codec.encode(sample);
        mutations.read(sound, ROUNDS, 64 << 10 | 200L * sound.length, bytes -> {
            try {
                return codec.decode(bytes) != null;
            } catch (CodecException e) {
                return false;
            }
        });
    }

    @Test
    void everyFormatIsAValueOrARefusal() {
        Mutations mutations = new Mutations("our own streams", SEED);
        mutate(mutations, HandshakeCodec.INSTANCE, handshake(2));
        mutate(mutations, BATCHES, batch());
        mutate(
                mutations,
                new MultiGroupBatchCodec(MESSAGES, 100),
                List.of(batch(), new Batch(7, List.of(), List.of(DATA), 2, 1)));
        mutate(mutations, HEADS, head());
        mutate(mutations, HEADS, new SnapshotHead(handshake(2), install(2, 1), DATA.length, 7));
        mutate(mutations, SnapshotChunk.CODEC, SnapshotChunk.of(5, DATA));
        mutate(mutations, SnapshotChunk.CODEC, end());
        mutate(mutations, HandshakeReply.CODEC, new HandshakeReply(Verdict.refused(RefusalCode.CLUSTER, "no"), 7));
        mutate(mutations, SnapshotReply.CODEC, new SnapshotReply(new HandshakeReply(Verdict.ACCEPTED, 7), 3, 4));
        mutate(mutations, CallRequest.CODEC, new CallRequest(CLUSTER, 2, 3, Bytes.of(DATA), ""));
        CallRequest request = new CallRequest(CLUSTER, 2, 3, Bytes.of(DATA), "store");
        mutate(
                mutations,
                RequestBatchCodec.CODEC,
                List.of(request, request, new CallRequest(CLUSTER + 1, 2, 4, Bytes.EMPTY, "")));
        mutate(
                mutations,
                CallPart.CODEC,
                List.of(CallPart.request(7, DATA), CallPart.reply(8, StatusCode.ABORTED.withText("no"), true, null)));
    }

    /** A call that a stranger makes: what it sends, of which one is damaged. */
    private record Call(byte[] method, List<byte[]> frames) {}

    private static List<Call> calls() {
        byte[] hello = HandshakeCodec.INSTANCE.encode(handshake(2));
        byte[] batch = BATCHES.encode(batch());
        return List.of(
                new Call(FrameConnection.PREFACE, List.of(hello, batch, batch)),
                new Call(
                        FrameConnection.SNAPSHOT,
                        List.of(
                                HEADS.encode(head()),
                                SnapshotChunk.CODEC.encode(SnapshotChunk.of(0, DATA)),
                                SnapshotChunk.CODEC.encode(end()))));
    }

    @Test
    void mutatedFramesEndOnlyTheirOwnConnection() throws Exception {
        Mutations mutations = new Mutations("frames at a port", SEED);
        RecordingInbound inbound = new RecordingInbound();
        MemorySnapshotStore snapshots = new MemorySnapshotStore();
        try (TcpTransport transport = TcpTransport.bind(
                TcpTransportTest.config(1, "127.0.0.1:0", snapshots).build())) {
            transport.start(inbound);
            for (Call call : calls()) {
                for (int round = 0; round < CALLS; round++) {
                    int damaged = mutations.random().nextInt(call.frames().size());
                    try (RawPeer stranger = new RawPeer(transport.boundAddress(), call.method())) {
                        for (int i = 0; i < call.frames().size(); i++) {
                            byte[] frame = call.frames().get(i);
                            stranger.send(i == damaged ? mutations.mutated(frame) : frame);
                        }
                        stranger.finish();
                        assertThat(stranger.end()).isNotNull();
                    }
                }
            }
            try (RawPeer other = new RawPeer(transport.boundAddress(), FrameConnection.PREFACE)) {
                inbound.messages.clear();
                other.send(HandshakeCodec.INSTANCE.encode(handshake(3)));
                assertThat(other.answer().verdict()).isEqualTo(Verdict.ACCEPTED);
                other.send(BATCHES.encode(new Batch(0, List.of(heartbeat(3, 1, 77)), List.of())));
                assertThat(inbound.next()).isEqualTo(heartbeat(3, 1, 77));
            }
        }
    }
}
