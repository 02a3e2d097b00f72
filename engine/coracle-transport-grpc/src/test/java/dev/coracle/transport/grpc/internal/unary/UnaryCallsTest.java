package dev.coracle.transport.grpc.internal.unary;

import static dev.coracle.contracts.TransportContract.append;
import static dev.coracle.transport.grpc.internal.unary.TestNodes.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.codec.Dialect;
import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.codec.internal.RaftifyCodecs;
import dev.coracle.codec.raftify.Empty;
import dev.coracle.codec.raftify.Peer;
import dev.coracle.codec.raftify.Peers;
import dev.coracle.codec.raftify.ProposeArgs;
import dev.coracle.codec.raftify.RequestIdArgs;
import dev.coracle.contracts.MemorySnapshotStore;
import dev.coracle.contracts.RecordingInbound;
import dev.coracle.raft.Bytes;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Mutations;
import dev.coracle.transport.grpc.GrpcClient;
import dev.coracle.transport.grpc.internal.raftify.RaftServiceMethods;
import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.internal.calls.RequestDispatcher;
import dev.coracle.transport.tcp.internal.calls.RpcClient;
import dev.coracle.transport.tcp.internal.dial.Dialer;
import dev.coracle.transport.tcp.internal.endpoint.TcpClient;
import dev.coracle.transport.tcp.internal.endpoint.TcpTransport;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.port.ReplyMemoryLimiter;
import dev.coracle.transport.tcp.internal.port.RequestMemoryLimiter;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.RefusalCode;
import dev.coracle.transport.tcp.internal.spi.TransportListener;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.platform.commons.support.ReflectionSupport;

/** Coracle's own requests over gRPC, which raftify's dialect always uses, and other callers fall back to. */
@Tag("slow")
@Tag("jdk")
class UnaryCallsTest {
    private static final Duration LONG = Duration.ofSeconds(RecordingInbound.PATIENCE_SECONDS);
    private static final byte[] DATA = {1, 2, 3, 4, 5, 6, 7, 8};
    private static final byte[] LARGE = new byte[600_000];
    private static final int ECHO = 0;
    private static final int WAIT = 1;
    private static final int QUERY = 2;

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final BlockingQueue<CallHandler.Responder> waiting = new LinkedBlockingQueue<>();

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable one : opened) {
            one.close();
        }
    }

    private <T extends AutoCloseable> T keep(T closeable) {
        opened.add(closeable);
        return closeable;
    }

    private String open() throws IOException {
        return open(settings -> {});
    }

    private String open(Consumer<TcpSettings> change) throws IOException {
        TcpSettings settings = TestNodes.config(1, "127.0.0.1:0", new MemorySnapshotStore());
        settings.callHandler = (from, kind, request, responder) -> {
            switch (kind) {
                case WAIT -> waiting.add(responder);
                case QUERY -> responder.answerOrRepeat(LARGE, LONG);
                default -> responder.answer(request);
            }
        };
        change.accept(settings);
        TcpTransport node = keep(TcpTransport.bind(settings));
        node.start(new RecordingInbound());
        return node.boundAddress();
    }

    private GrpcClient client() {
        return keep(GrpcClient.open(CLUSTER, InsecureChannelCredentials.create()));
    }

    private static byte[] request() {
        return CallRequest.CODEC.encode(new CallRequest(CLUSTER, 2, ECHO, Bytes.of(DATA), ""));
    }

    private static void assertFails(CompletableFuture<byte[]> call, CallException.Kind kind, String text) {
        assertThatThrownBy(call::get)
                .cause()
                .hasMessageContaining(text)
                .isInstanceOfSatisfying(
                        CallException.class,
                        failure -> assertThat(failure.kind()).isEqualTo(kind));
    }

    @Test
    void statusCodesHaveTheNumbersOfGrpc() {
        for (Status.Code code : Status.Code.values()) {
            assertThat(StatusCode.of(code.value()).name()).isEqualTo(code.name());
        }
    }

    /** Without the trailer, a caller would stay with gRPC. */
    @Test
    void aResponseAnnouncesFrames() throws Exception {
        RawGrpcPeer peer = keep(new RawGrpcPeer(open(), GrpcMethods.CALL));
        assertThat(peer.send(request()).finish().end().isOk()).isTrue();
        assertThat(peer.trailers.keys()).contains("coracle-frames");
        assertThat(peer.answers).containsExactly(DATA);
    }

    @Test
    void aNodeThatAcceptsNoFramesIsCalledThroughGrpc() throws Exception {
        Server raftify = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .build()
                .start();
        opened.add(raftify::shutdownNow);
        TcpClient client = keep(TcpClient.open(CLUSTER, "", null, 10));
        for (int i = 0; i < 20; i++) {
            assertFails(
                    client.call("127.0.0.1:" + raftify.getPort(), ECHO, DATA, LONG),
                    CallException.Kind.UNKNOWN_METHOD,
                    "coracle.Peer/Call");
        }
    }

    @Test
    void aRequestSucceedsThroughGrpcAfterItsFrameConnectionHasClosed() throws Exception {
        UnaryMethods methods =
                new UnaryMethods(new RequestDispatcher(10, 1 << 20, 1 << 20, RequestMemoryLimiter.PROCESS));
        Server withoutFrames = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(ServerServiceDefinition.builder(GrpcMethods.PEER_SERVICE)
                        .addMethod(
                                GrpcMethods.CALL.server,
                                methods.limited(
                                        (bytes, connection, reply) -> reply.done(LazilySerializedPayload.of(DATA))))
                        .build())
                .build()
                .start();
        opened.add(withoutFrames::shutdownNow);
        assertThat(keep(TcpClient.open(CLUSTER, "", null, 10))
                        .call("127.0.0.1:" + withoutFrames.getPort(), ECHO, DATA, LONG)
                        .get())
                .isEqualTo(DATA);
    }

    @Test
    void refusesTheStreamOfAnOutdatedMember() throws Exception {
        Status status = keep(new RawGrpcPeer(open(), GrpcMethods.MESSAGES)).end();
        assertThat(status.getCode()).isEqualTo(Status.Code.FAILED_PRECONDITION);
        assertThat(status.getDescription()).contains("to release 10 first");
    }

    @Test
    void aNodeInRaftifysDialectRefusesANativeMember() throws Exception {
        BlockingQueue<RefusalCode> refusals = new LinkedBlockingQueue<>();
        TcpSettings own = TestNodes.config(2, "127.0.0.1:0", new MemorySnapshotStore());
        own.listener = new TransportListener() {
            @Override
            public void refused(long peer, RefusalCode code, String text) {
                refusals.add(code);
            }
        };
        TcpTransport member = keep(TcpTransport.bind(own));
        member.setPeer(1, open(settings -> settings.dialect = Dialect.RAFT_RS));
        assertThat(RecordingInbound.next(refusals)).isEqualTo(RefusalCode.DIALECT);
    }

    @Test
    void aBurstArrivesBeforeAnyCallIsAnswered() throws Exception {
        int count = 1_100;
        String address = open(settings -> settings.maxCalls = 2 * count);
        GrpcClient client = client();
        var calls = IntStream.range(0, count)
                .mapToObj(i -> client.call(address, WAIT, DATA, LONG))
                .toList();
        Await.until(() -> waiting.size() == count);
        waiting.forEach(responder -> responder.answer(DATA));
        assertThat(calls).allSatisfy(call -> assertThat(call.get()).isEqualTo(DATA));
    }

    @Test
    void callsShareTheLimitOnRequestsWithFrames() throws Exception {
        String address = open(settings -> settings.maxCalls = 1);
        CompletableFuture<byte[]> framed =
                keep(TcpClient.open(CLUSTER, "", null, 10)).call(address, WAIT, DATA, LONG);
        CallHandler.Responder first = RecordingInbound.next(waiting);
        assertFails(client().call(address, ECHO, DATA, LONG), CallException.Kind.OVERLOADED, "more than 1 requests");
        first.answer(DATA);
        assertThat(framed).succeedsWithin(LONG);
    }

    @Test
    void requestsBeyondTheByteLimitAreRefused() throws Exception {
        RequestMemoryLimiter budget = new RequestMemoryLimiter(10_000);
        String address = open(settings -> settings.requestBudget = budget);
        GrpcClient client = client();
        var unused = client.call(address, WAIT, new byte[3_000_000], LONG);
        CallHandler.Responder first = RecordingInbound.next(waiting);
        for (int refused : new int[] {3_000, 30_000, 3 << 20}) {
            assertFails(
                    client.call(address, WAIT, new byte[refused], LONG),
                    CallException.Kind.OVERLOADED,
                    "bytes of requests");
        }
        assertThat(client.call(address, ECHO, new byte[1_000], LONG)).succeedsWithin(LONG);
        first.answer(DATA);
        Await.until(() -> budget.freeBytes() == budget.maxBytes());
        assertThat(waiting).isEmpty();
    }

    @Test
    void queriesWaitForMemoryForTheirResponses() throws Exception {
        String address = open(settings -> settings.replyBudget = new ReplyMemoryLimiter(4 << 20));
        GrpcClient client = client();
        List<CompletableFuture<Integer>> sizes = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            sizes.add(client.call(address, QUERY, DATA, LONG).thenApply(answer -> answer.length));
        }
        assertThat(sizes).allSatisfy(size -> assertThat(size.get()).isEqualTo(LARGE.length));
    }

    @Test
    void blockedCallbacksDelayNeitherDeadlinesNorClosing() throws Exception {
        String address = open();
        GrpcClient client = client();
        CompletableFuture<Boolean> testOver = new CompletableFuture<>();
        opened.add(() -> testOver.complete(true));
        for (int i = 0; i < 4; i++) {
            CompletableFuture<Boolean> blocked = new CompletableFuture<>();
            var unused = client.call(address, WAIT, DATA, LONG).thenRun(() -> {
                blocked.complete(true);
                testOver.join();
            });
            RecordingInbound.next(waiting).answer(DATA);
            assertThat(blocked).succeedsWithin(LONG);
        }
        CompletableFuture<byte[]> patient = client.call(address, ECHO, DATA, Duration.ofHours(1));
        for (int kind : new int[] {ECHO, WAIT}) {
            assertFails(client.call(address, kind, DATA, Duration.ofMillis(50)), CallException.Kind.DEADLINE, address);
        }
        client.close();
        assertThat(patient.handle((answer, failure) -> failure))
                .succeedsWithin(LONG)
                .isInstanceOf(CallException.class);
    }

    @Test
    void aHostThatNobodyKnowsIsToldToTheCallerAndNotToTheApplicationsLog() throws Exception {
        List<String> logged = new CopyOnWriteArrayList<>();
        Handler handler = new Handler() {
            @Override
            public void publish(LogRecord record) {
                logged.add(record.getMessage());
            }

            @Override
            public void flush() {}

            @Override
            public void close() {}
        };
        // gRPC logs there, whatever the application has made of SLF4J.
        Logger grpc = Logger.getLogger("io.grpc");
        grpc.addHandler(handler);
        try {
            // No server is asked for a name that none can have.
            assertFails(
                    client().call("nobody..here:1", 0, new byte[0], LONG),
                    CallException.Kind.UNREACHABLE,
                    "nobody..here:1: unknown host");
        } finally {
            grpc.removeHandler(handler);
        }
        assertThat(logged).isEmpty();
    }

    @Test
    void aChannelThatAnErrorHasBrokenIsReplaced() throws Exception {
        String address = open();
        NetworkThreads threads = NetworkThreads.ofClient();
        Dialer dialer = new Dialer(null, threads);
        GrpcChannels channels = new GrpcChannels(InsecureChannelCredentials.create(), threads, dialer, 1 << 20);
        try {
            // gRPC has no API that raises an error inside a channel.
            Object channel = ReflectionSupport.tryToReadFieldValue(
                            Class.forName("io.grpc.internal.ForwardingManagedChannel")
                                    .getDeclaredField("delegate"),
                            channels.channel(address))
                    .get();
            var context = (Executor)
                    ReflectionSupport.tryToReadFieldValue(channel.getClass().getDeclaredField("syncContext"), channel)
                            .get();
            context.execute(() -> {
                throw new OutOfMemoryError("of this test");
            });
            UnaryCallSender sender =
                    new UnaryCallSender(threads, channels, new RpcClient(threads, dialer, "", 1 << 20, 1));
            LazilySerializedPayload request = LazilySerializedPayload.of(request());
            assertThat(sender.call(address, GrpcMethods.CALL, request, LONG, bytes -> bytes))
                    .failsWithin(LONG);
            assertThat(sender.call(address, GrpcMethods.CALL, request, LONG, bytes -> bytes)
                            .get())
                    .isEqualTo(DATA);
        } finally {
            channels.close(1_000);
            threads.close(1_000);
        }
    }

    @Test
    void damagedRequestsEndOnlyTheirOwnCalls() throws Exception {
        record Call(GrpcMethods.Method method, List<byte[]> frames) {}
        Mutations mutations = new Mutations("gRPC calls", 20_261_127);
        String address = open();
        for (Call call : List.of(
                new Call(
                        GrpcMethods.CALL,
                        List.of(CallRequest.CODEC.encode(new CallRequest(CLUSTER, 2, 3, Bytes.of(DATA), "")))),
                new Call(
                        RaftServiceMethods.SEND_MESSAGE,
                        List.of(EtcdCodec.INSTANCE.messages().encode(append(2, 1, 10, DATA)))),
                new Call(
                        RaftServiceMethods.REQUEST_ID.method(),
                        List.of(RaftifyCodecs.REQUEST_ID_ARGS.encode(new RequestIdArgs("127.0.0.1:1")))),
                new Call(
                        RaftServiceMethods.PROPOSE.method(),
                        List.of(RaftifyCodecs.PROPOSE_ARGS.encode(new ProposeArgs(Bytes.of(DATA))))),
                new Call(
                        RaftServiceMethods.SET_PEERS.method(),
                        List.of(RaftifyCodecs.PEERS.encode(new Peers(List.of(new Peer(1, "a:1")))))),
                new Call(RaftServiceMethods.GET_PEERS.method(), List.of(RaftifyCodecs.EMPTY.encode(new Empty()))))) {
            for (int round = 0; round < 40; round++) {
                try (RawGrpcPeer peer = new RawGrpcPeer(address, call.method())) {
                    assertThat(peer.send(mutations.mutated(call.frames().get(0)))
                                    .finish()
                                    .end())
                            .isNotNull();
                }
            }
        }
        assertThat(keep(new RawGrpcPeer(address, GrpcMethods.CALL))
                        .send(new byte[] {0x22, 5, 1})
                        .finish()
                        .end()
                        .getDescription())
                .contains("CallRequest.payload");
        assertThat(client().call(address, ECHO, DATA, LONG).get()).isEqualTo(DATA);
    }
}
