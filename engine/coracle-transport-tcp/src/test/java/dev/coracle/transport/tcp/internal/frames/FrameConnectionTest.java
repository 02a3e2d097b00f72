package dev.coracle.transport.tcp.internal.frames;

import static dev.coracle.contracts.TransportContract.append;
import static dev.coracle.contracts.TransportContract.heartbeat;
import static dev.coracle.transport.tcp.TcpTransportTest.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.contracts.MemorySnapshotStore;
import dev.coracle.contracts.RecordingInbound;
import dev.coracle.node.transport.HostPort;
import dev.coracle.raft.Message;
import dev.coracle.testsupport.Mutations;
import dev.coracle.transport.tcp.BreakableLine;
import dev.coracle.transport.tcp.RawPeer;
import dev.coracle.transport.tcp.Security;
import dev.coracle.transport.tcp.TcpSettingsBuilder;
import dev.coracle.transport.tcp.internal.dial.Dialer;
import dev.coracle.transport.tcp.internal.endpoint.TcpTransport;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.wire.Batch;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.HandshakeCodec;
import dev.coracle.transport.tcp.internal.wire.HandshakeReply;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.util.ReferenceCountUtil;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** How nodes talk in frames, and what becomes of those who say something else. */
@Tag("slow")
@Tag("jdk")
public class FrameConnectionTest {
    private static final long SEED = 20_261_220;
    private static final ProtobufCodec<Batch> BATCHES = new Batch.Format(EtcdCodec.INSTANCE.messages(), 100);

    private Security security = Security.PLAINTEXT;

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final RecordingInbound inbound = new RecordingInbound();

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable one : opened) {
            one.close();
        }
    }

    private TcpSettingsBuilder config(long id) {
        return security.config(id, "127.0.0.1:0", new MemorySnapshotStore());
    }

    private TcpTransport open(TcpSettingsBuilder config, RecordingInbound in) throws IOException {
        TcpTransport transport = TcpTransport.bind(config.build());
        opened.add(transport);
        transport.start(in);
        return transport;
    }

    private BreakableLine line(TcpTransport target) throws IOException {
        BreakableLine line = new BreakableLine(target.boundAddress(), Long.MAX_VALUE);
        opened.add(line);
        return line;
    }

    private RawPeer peer(TcpTransport transport) {
        RawPeer peer = new RawPeer(security, transport.boundAddress(), FrameConnection.PREFACE);
        opened.add(peer);
        return peer;
    }

    private static Handshake handshake(long cluster) {
        return new Handshake(Handshake.VERSION, cluster, 0, 2, 1002, 1, "", List.of(), "", "");
    }

    private static byte[] batch(long commit) {
        return BATCHES.encode(new Batch(0, List.of(heartbeat(2, 1, commit)), List.of()));
    }

    /** Sends until something arrives: before the two are connected messages are dropped. */
    public static void greet(TcpTransport from, RecordingInbound to, long commit) throws InterruptedException {
        Message arrived = null;
        while (arrived == null || arrived.commit() != commit) {
            from.send(0, heartbeat(1, 2, commit));
            from.flush();
            arrived = to.messages.poll(10, TimeUnit.MILLISECONDS);
        }
    }

    @ParameterizedTest
    @EnumSource
    void nodesConnectWithFramesAlone(Security chosen) throws Exception {
        security = chosen;
        TcpTransport a = open(config(1), new RecordingInbound());
        BreakableLine line = line(open(config(2), inbound));
        a.setPeer(2, line.address());
        greet(a, inbound, 1);
        assertThat(line.framed).hasValue(1);
        line.breakOff();
        greet(a, inbound, 2);
        assertThat(line.framed).as("after another beginning").hasValue(2);
        assertThat(line.unframed).hasValue(0);
    }

    @ParameterizedTest
    @EnumSource
    void aLongFrameArrivesWhole(Security chosen) throws Exception {
        security = chosen;
        TcpTransport a = open(config(1), new RecordingInbound());
        a.setPeer(2, open(config(2), inbound).boundAddress());
        greet(a, inbound, 1);
        byte[] data = new byte[1_000_000];
        data[data.length - 1] = 7;
        for (int i = 0; i < 5; i++) {
            // More than the socket takes at once: the rest leaves on another thread, and what follows waits behind.
            a.send(0, append(1, 2, 10 + i, data));
            a.send(0, heartbeat(1, 2, 10 + i));
            a.flush();
        }
        List<Long> commits = new ArrayList<>();
        while (commits.size() < 5) {
            Message message = inbound.next();
            if (!message.entries().isEmpty()) {
                assertThat(message.entries().get(0).data()).isEqualTo(data);
            } else if (message.commit() >= 10) {
                commits.add(message.commit());
            }
        }
        assertThat(commits).containsExactly(10L, 11L, 12L, 13L, 14L);
    }

    /** Both sides reuse their buffers, so no message may keep a part of one. */
    @ParameterizedTest
    @EnumSource
    void framesOfAllSizesKeepTheirBytesWhenLaterOnesArrive(Security chosen) throws Exception {
        security = chosen;
        TcpTransport a = open(config(1), new RecordingInbound());
        a.setPeer(2, open(config(2), inbound).boundAddress());
        greet(a, inbound, 1);
        Random random = new Random(SEED);
        List<byte[]> sent = new ArrayList<>();
        List<byte[]> received = new ArrayList<>();
        while (sent.size() < 60) {
            for (int i = 0; i < 3; i++) {
                byte[] data = new byte[1 + random.nextInt(1 << random.nextInt(20))];
                random.nextBytes(data);
                sent.add(data);
                a.send(0, append(1, 2, sent.size(), data));
                a.flush();
            }
            while (received.size() < sent.size()) {
                inbound.next().entries().forEach(entry -> received.add(entry.data()));
            }
        }
        assertThat(received.toArray()).isEqualTo(sent.toArray());
    }

    /** The network's thread writes for the others, too, and its own frames must not overtake theirs. */
    @Test
    void framesLeaveInTheOrderInWhichTheyWereSentWhicheverThreadSendsThem() throws Exception {
        int length = 10_000_000;
        NetworkThreads threads = NetworkThreads.ofNode(1, false);
        Dialer dialer = new Dialer(null, threads);
        opened.add(() -> {
            threads.close(1_000);
        });
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            FrameConnection[] connection = {null};
            FrameConnection.Receiver receiver = new FrameConnection.Receiver() {
                @Override
                public void onFrame(byte kind, byte[] bytes) {
                    // On the network's thread, while another one sends and is done.
                    CompletableFuture.runAsync(() -> connection[0].send((byte) 11, LazilySerializedPayload.EMPTY))
                            .join();
                    connection[0].send((byte) 12, LazilySerializedPayload.EMPTY);
                }

                @Override
                public void onReady() {}

                @Override
                public void onClosed(String trouble) {}
            };
            connection[0] = FrameConnection.opening(receiver, FrameConnection.PREFACE, length);
            var unused = dialer.connect("127.0.0.1:" + server.getLocalPort(), null, connection[0]);
            try (Socket socket = server.accept()) {
                socket.setSoTimeout(20_000);
                DataInputStream in = new DataInputStream(socket.getInputStream());
                assertThat(in.readNBytes(FrameConnection.PREFACE.length)).isEqualTo(FrameConnection.PREFACE);
                // More than the socket takes as long as nobody reads.
                connection[0].send((byte) 10, LazilySerializedPayload.of(new byte[length]));
                socket.getOutputStream().write(new byte[] {FrameConnection.END, 0, 0, 0, 0});
                for (int kind = 10; kind <= 12; kind++) {
                    assertThat(in.readByte()).isEqualTo((byte) kind);
                    in.skipNBytes(in.readInt());
                }
            }
        }
    }

    @Test
    void nothingFollowsAWriteThatFailed() throws Exception {
        NetworkThreads threads = NetworkThreads.ofNode(1, false);
        opened.add(() -> threads.close(1_000));
        FrameConnection connection = new ServerFrameStream(
                        new Connection(null, null), 100, Runnable::run, call -> new ServerFrameStream.Listener() {
                            @Override
                            public void onMessage(byte[] message) {}

                            @Override
                            public void onHalfClose() {}

                            @Override
                            public void onCancel() {}
                        })
                .connection;
        ThreadSafeSocketChannel channel = new ThreadSafeSocketChannel();
        channel.pipeline().addLast(new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
                context.pipeline().remove(this);
                ReferenceCountUtil.release(message);
                promise.setFailure(new OutOfMemoryError("of this test"));
            }
        });
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            threads.eventLoops.register(channel).sync();
            channel.connect(server.getLocalSocketAddress()).sync();
            channel.eventLoop()
                    .submit(() -> {
                        channel.pipeline().addLast(connection);
                        // More than the socket takes, so that the rest is left to Netty.
                        connection.send(FrameConnection.MESSAGE, LazilySerializedPayload.of(new byte[1 << 24]));
                        connection.send(FrameConnection.MESSAGE, LazilySerializedPayload.of(new byte[] {7}));
                    })
                    .sync();
            try (Socket socket = server.accept()) {
                socket.setSoTimeout(20_000);
                byte[] received = socket.getInputStream().readAllBytes();
                assertThat(received[received.length - 1]).isZero();
            }
        }
    }

    @Test
    void aPeerWhoseNameLeadsNowhereIsReachedWhereItCallsFrom() throws Exception {
        assertReachedWithoutItsName("127.0.0.1:0");
    }

    @Test
    @EnabledOnOs(OS.LINUX) // Other systems have a single loopback address.
    void aPeerThatCallsFromAnotherOfItsAddressesIsReachedWhereItListens() throws Exception {
        assertReachedWithoutItsName("127.0.0.3:0");
    }

    private void assertReachedWithoutItsName(String listenAddress) throws Exception {
        TcpTransport a = open(config(1), new RecordingInbound());
        TcpTransport b = open(
                config(2)
                        .listenAddress(listenAddress)
                        .callHandler((from, kind, request, responder) -> responder.answer(request)),
                inbound);
        // No server is asked for a name that none can have.
        String address =
                "moved..away:" + HostPort.parse(b.boundAddress(), "address").port();
        b.setPeer(1, a.boundAddress());
        a.setPeer(2, address);
        greet(a, inbound, 1);
        assertThat(a.call(address, 0, new byte[1], Duration.ofSeconds(20)).get())
                .hasSize(1);
    }

    @Test
    void aRefusedHandshakeNamesTheMismatch() throws Exception {
        TcpTransport transport = open(config(1), inbound);
        RawPeer peer = peer(transport);
        peer.send(HandshakeCodec.INSTANCE.encode(handshake(CLUSTER + 1)));
        assertThat(peer.answer().verdict().text()).contains("cluster: it is 77 here, the caller has 78");
        assertThat(RecordingInbound.next(peer.end).isOk()).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void aFrameOverTheLimitIsRefusedBeforeItCame(Security chosen) throws Exception {
        security = chosen;
        TcpTransport transport = open(config(1).maxFrameBytes(100_000).chunkBytes(1_000), inbound);
        RawPeer peer = peer(transport);
        peer.send(HandshakeCodec.INSTANCE.encode(handshake(CLUSTER)));
        assertThat(peer.answer().verdict().isAccepted()).isTrue();
        peer.send(new byte[200_000]);
        CallStatus end = RecordingInbound.next(peer.end);
        assertThat(end.text()).isEqualTo("a frame of 200000 bytes is more than the limit of 100000");
    }

    @ParameterizedTest
    @EnumSource
    void framesMayComeByteByByte(Security chosen) throws Exception {
        security = chosen;
        TcpTransport transport = open(config(1), inbound);
        try (Socket socket = connect(transport)) {
            for (byte one : conversation(
                    FrameConnection.PREFACE, HandshakeCodec.INSTANCE.encode(handshake(CLUSTER)), batch(5))) {
                socket.getOutputStream().write(one);
            }
            assertThat(inbound.next().commit()).isEqualTo(5);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            assertThat(in.readByte()).isEqualTo(FrameConnection.MESSAGE);
            byte[] answer = in.readNBytes(in.readInt());
            assertThat(HandshakeReply.CODEC.decode(answer)).isEqualTo(new HandshakeReply(Verdict.ACCEPTED, 1001));
        }
    }

    @Test
    void closesAConnectionThatSendsNoHandshake() throws Exception {
        TcpTransport transport = open(config(1).handshakeTimeout(Duration.ofMillis(50)), inbound);
        try (Socket silent = connect(transport);
                Socket half = connect(transport)) {
            half.getOutputStream().write(FrameConnection.PREFACE);
            assertThat(silent.getInputStream().read()).isNegative();
            assertThat(half.getInputStream().read()).isEqualTo(FrameConnection.END);
        }
    }

    /** A caller whose connection stayed open would wait for answers, also when another node listens there. */
    @Test
    void noConnectionOutlivesATransportThatClosesWhileItIsOpened() throws Exception {
        for (int round = 0; round < 20; round++) {
            TcpTransport transport = open(config(1), inbound);
            List<Socket> sockets = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                sockets.add(connect(transport));
            }
            Thread closing = new Thread(transport::close);
            closing.start();
            for (Socket socket : sockets) {
                try (socket) {
                    socket.setSoTimeout(20_000);
                    socket.getOutputStream()
                            .write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                    socket.getInputStream().readAllBytes();
                } catch (SocketException reset) {
                    // An end, too.
                }
            }
            closing.join();
        }
    }

    /** Whoever damages what he sends gets an end, and everybody else goes on. */
    @ParameterizedTest
    @EnumSource
    void damagedFramesEndTheirConnectionAlone(Security chosen) throws Exception {
        security = chosen;
        Mutations mutations = new Mutations("a conversation in frames", SEED);
        TcpTransport transport = open(config(1), inbound);
        byte[] sound = conversation(
                FrameConnection.PREFACE, HandshakeCodec.INSTANCE.encode(handshake(CLUSTER)), batch(1), batch(2));
        for (int round = 0; round < (security == Security.TLS ? 50 : 300); round++) {
            try (Socket socket = connect(transport)) {
                socket.getOutputStream().write(mutations.mutated(sound));
                socket.shutdownOutput();
                socket.getInputStream().readAllBytes();
            } catch (IOException reset) {
                // An end, too.
            }
        }
        inbound.messages.clear();
        RawPeer other = peer(transport);
        other.send(HandshakeCodec.INSTANCE.encode(handshake(CLUSTER)));
        assertThat(other.answer().verdict().isAccepted()).isTrue();
        other.send(batch(9));
        assertThat(inbound.next().commit()).isEqualTo(9);
    }

    private Socket connect(TcpTransport transport) throws IOException {
        return security.connect(transport.boundAddress());
    }

    /** What a caller says that opens a connection with frames. */
    public static byte[] conversation(byte[] preface, byte[]... messages) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.write(preface);
        for (byte[] message : messages) {
            out.writeByte(FrameConnection.MESSAGE);
            out.writeInt(message.length);
            out.write(message);
        }
        return bytes.toByteArray();
    }
}
