package dev.coracle.transport.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.type;

import dev.coracle.contracts.MemorySnapshotStore;
import dev.coracle.contracts.RecordingInbound;
import dev.coracle.node.transport.HostPort;
import dev.coracle.raft.Bytes;
import dev.coracle.transport.tcp.internal.calls.RpcClient;
import dev.coracle.transport.tcp.internal.dial.Dialer;
import dev.coracle.transport.tcp.internal.endpoint.TcpClient;
import dev.coracle.transport.tcp.internal.endpoint.TcpTransport;
import dev.coracle.transport.tcp.internal.frames.FrameConnection;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.spi.Admission;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.spi.RefusalCode;
import dev.coracle.transport.tcp.internal.spi.TransportListener;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import dev.coracle.transport.tcp.internal.wire.RequestBatchCodec;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.AbstractObjectAssert;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The framework's own requests. */
@Tag("slow")
@Tag("jdk")
class CallTest {
    private static final Duration LONG = Duration.ofSeconds(RecordingInbound.PATIENCE_SECONDS);

    private final List<AutoCloseable> opened = new ArrayList<>();

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable one : opened) {
            one.close();
        }
    }

    private TcpSettingsBuilder config(long id) {
        return TcpTransportTest.config(id, "127.0.0.1:0", new MemorySnapshotStore());
    }

    private TcpTransport open(TcpSettingsBuilder config) throws Exception {
        TcpTransport transport = TcpTransport.bind(config.build());
        opened.add(transport);
        return transport;
    }

    private TcpClient client(long clusterId) {
        TcpClient client = TcpClient.open(clusterId, "", null, TcpSettings.DEFAULT_MAX_CALLS);
        opened.add(client);
        return client;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    static AbstractObjectAssert<?, CallException> assertFails(
            CompletableFuture<byte[]> call, CallException.Kind kind, String text) {
        return assertThatThrownBy(call::get)
                .isInstanceOf(ExecutionException.class)
                .cause()
                .hasMessageContaining(text)
                .asInstanceOf(type(CallException.class))
                .matches(failure -> failure.kind() == kind, "kind " + kind);
    }

    @Test
    void aRequestIsAnsweredInTheNameOfItsNode() throws Exception {
        TcpTransport b = open(config(2)
                .callHandler((from, kind, request, responder) -> responder.answer(
                        bytes("from " + from + " kind " + kind + " " + new String(request, StandardCharsets.UTF_8)))));
        TcpTransport a = open(config(1));
        assertThat(a.call(b.boundAddress(), 7, bytes("hello"), LONG).get()).isEqualTo(bytes("from 1 kind 7 hello"));
        // Somebody who is no node, and does not know the cluster yet.
        assertThat(client(0).call(b.boundAddress(), 0, new byte[0], LONG).get()).isEqualTo(bytes("from 0 kind 0 "));
    }

    @Test
    void anErrorThatEndsAThreadIsToldToTheListener() throws Exception {
        BlockingQueue<Throwable> errors = new LinkedBlockingQueue<>();
        OutOfMemoryError error = new OutOfMemoryError("of this test");
        TcpTransport b = open(config(2)
                .listener(new TransportListener() {
                    @Override
                    public void failed(Throwable failure) {
                        errors.add(failure);
                    }
                })
                .callHandler((from, kind, request, responder) -> {
                    throw error;
                }));
        var unused = client(0).call(b.boundAddress(), 1, new byte[0], LONG);
        assertThat(RecordingInbound.next(errors)).isSameAs(error);
    }

    @Test
    void reportsAnUnknownHost() {
        // No server is asked for a name that none can have.
        assertFails(
                client(0).call("nobody..here:1", 0, new byte[0], LONG),
                CallException.Kind.UNREACHABLE,
                "nobody..here:1: unknown host");
    }

    @Test
    void refusesSendersThatStateNoLevel() throws Exception {
        byte[] request = {8, 77, 24, 7};
        assertThatThrownBy(() -> CallRequest.CODEC.decode(request)).hasMessageContaining("to release 10 first");
        assertThat(CallRequest.CODEC.decode(new byte[] {8, 77, 24, 7, 48, 10}).kind())
                .isEqualTo(7);
        assertThatThrownBy(() -> RequestBatchCodec.CODEC.decode(new byte[] {10, 4, 34, 2, 8, 7}))
                .hasMessageContaining("to release 10 first");
        assertThat(RequestBatchCodec.CODEC.decode(new byte[] {10, 6, 34, 2, 8, 7, 40, 10}))
                .hasSize(1);

        TcpTransport b = open(config(2));
        b.start(new RecordingInbound());
        // The magic number, and the version, cluster, sender and receiver.
        String handshake = "0880cab19b96ccdcb743" + "1001" + "184d" + "2801" + "3802";
        try (RawPeer outdated = new RawPeer(b.boundAddress(), FrameConnection.PREFACE);
                RawPeer previous = new RawPeer(b.boundAddress(), FrameConnection.PREFACE)) {
            assertThat(outdated.send(HexFormat.of().parseHex(handshake)).end().text())
                    .contains("to release 10 first");
            assertThat(previous.send(HexFormat.of().parseHex(handshake + "680a"))
                            .answer()
                            .verdict())
                    .isEqualTo(Verdict.ACCEPTED);
        }
    }

    @Test
    void anAnswerAfterTheEndIsNobodysTrouble() throws Exception {
        BlockingQueue<CallHandler.Responder> waiting = new LinkedBlockingQueue<>();
        TcpTransport b = open(config(2).callHandler((from, kind, request, responder) -> waiting.add(responder)));
        List<CompletableFuture<byte[]>> calls = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            calls.add(client(77).call(b.boundAddress(), 1, bytes("x"), LONG));
        }
        CallHandler.Responder answered = RecordingInbound.next(waiting);
        CallHandler.Responder refused = RecordingInbound.next(waiting);
        CallHandler.Responder unknown = RecordingInbound.next(waiting);
        b.close();
        answered.answer(bytes("y"));
        refused.refuse("closed");
        unknown.unknown("closed");
        calls.forEach(call -> assertThat(call).failsWithin(LONG));
    }

    @Test
    void anAnswerMayComeLaterAndFromAnotherThread() throws Exception {
        BlockingQueue<CallHandler.Responder> waiting = new LinkedBlockingQueue<>();
        TcpTransport b = open(config(2).callHandler((from, kind, request, responder) -> waiting.add(responder)));
        CompletableFuture<byte[]> first = client(77).call(b.boundAddress(), 1, bytes("x"), LONG);
        CallHandler.Responder responder = RecordingInbound.next(waiting);
        assertThat(first).isNotDone();
        responder.answer(bytes("y"));
        responder.refuse("too late to matter");
        assertThat(first.get()).isEqualTo(bytes("y"));
    }

    @Test
    void aRequestOutlivesTheOneDuringWhichItWasMade() throws Exception {
        BlockingQueue<CallHandler.Responder> waiting = new LinkedBlockingQueue<>();
        BlockingQueue<CompletableFuture<byte[]>> made = new LinkedBlockingQueue<>();
        TcpTransport c = open(config(3).callHandler((from, kind, request, responder) -> waiting.add(responder)));
        TcpTransport d = open(config(4));
        TcpTransport b = open(config(2).callHandler((from, kind, request, responder) -> {
            made.add(d.call(c.boundAddress(), 1, request, LONG));
            responder.answer(bytes("y"));
        }));
        assertThat(client(77).call(b.boundAddress(), 1, bytes("x"), LONG).get()).isEqualTo(bytes("y"));
        CompletableFuture<byte[]> inner = RecordingInbound.next(made);
        RecordingInbound.next(waiting).answer(bytes("z"));
        assertThat(inner.get()).isEqualTo(bytes("z"));
    }

    @Test
    void aRequestWithoutAnAnswerEndsAtItsDeadline() throws Exception {
        TcpTransport b = open(config(2).callHandler((from, kind, request, responder) -> {}));
        assertFails(
                client(77).call(b.boundAddress(), 1, bytes("x"), Duration.ofMillis(200)),
                CallException.Kind.DEADLINE,
                ": no answer in time");
    }

    @Test
    void aRequestEndsAlsoIfItsConnectionBreaksAfterTheThreadsForCallbacks() throws Exception {
        TcpTransport b = open(config(2).callHandler((from, kind, request, responder) -> {}));
        NetworkThreads threads = NetworkThreads.ofNode(1, false);
        Dialer dialer = new Dialer(null, threads);
        try {
            RpcClient calls = new RpcClient(threads, dialer, "", 1 << 20, 1);
            CompletableFuture<byte[]> open = calls.call(0, 77, b.boundAddress(), 1, bytes("x"), LONG, false);
            threads.control.shutdown();
            calls.close(TimeUnit.SECONDS.toMillis(RecordingInbound.PATIENCE_SECONDS));
            assertThatThrownBy(() -> open.get(RecordingInbound.PATIENCE_SECONDS, TimeUnit.SECONDS))
                    .isInstanceOf(ExecutionException.class)
                    .hasCauseInstanceOf(CallException.class);
        } finally {
            threads.close(TimeUnit.SECONDS.toMillis(RecordingInbound.PATIENCE_SECONDS));
        }
    }

    @Test
    void aRefusalTellsItsReasonAndThatNothingWasDone() throws Exception {
        TcpTransport b = open(config(2).callHandler((from, kind, request, responder) -> responder.refuse("not now")));
        assertFails(client(77).call(b.boundAddress(), 1, bytes("x"), LONG), CallException.Kind.REFUSED, "not now")
                .matches(failure -> !failure.mayHaveArrived());
    }

    @Test
    void anExceptionOfTheHandlerLeavesItOpenWhatWasDone() throws Exception {
        TcpTransport b = open(config(2).callHandler((from, kind, request, responder) -> {
            throw new IllegalStateException("thrown on purpose by a test");
        }));
        assertFails(
                        client(77).call(b.boundAddress(), 1, bytes("x"), LONG),
                        CallException.Kind.UNREACHABLE,
                        "thrown on purpose")
                .matches(CallException::mayHaveArrived);
    }

    @Test
    void aNodeThatIsNotThereWasCertainlyNotReached() throws Exception {
        TcpTransport b = open(config(2));
        String address = b.boundAddress();
        b.close();
        TcpClient client = client(77);
        assertFails(client.call(address, 1, bytes("x"), LONG), CallException.Kind.UNREACHABLE, address)
                .matches(failure -> !failure.mayHaveArrived());
        open(config(2)
                .listenAddress(address)
                .callHandler((from, kind, request, responder) -> responder.answer(request)));
        assertThat(client.call(address, 1, bytes("x"), LONG).get()).isEqualTo(bytes("x"));
    }

    @Test
    void aNodeThatVanishesMayHaveDoneIt() throws Exception {
        BlockingQueue<CallHandler.Responder> waiting = new LinkedBlockingQueue<>();
        TcpTransport b = open(config(2).callHandler((from, kind, request, responder) -> waiting.add(responder)));
        CompletableFuture<byte[]> call = client(77).call(b.boundAddress(), 1, bytes("x"), LONG);
        RecordingInbound.next(waiting);
        b.close();
        assertFails(call, CallException.Kind.UNREACHABLE, "").matches(CallException::mayHaveArrived);
    }

    @Test
    void aCallAfterTheEndFails() throws Exception {
        TcpTransport b = open(config(2).callHandler((from, kind, request, responder) -> responder.answer(request)));
        TcpTransport a = open(config(1));
        // Once over a connection that was there, and once over one that would be new.
        assertThat(a.call(b.boundAddress(), 1, bytes("x"), LONG).get()).isEqualTo(bytes("x"));
        a.close();
        for (String address : List.of(b.boundAddress(), "127.0.0.1:1")) {
            CompletableFuture<byte[]> late =
                    a.call(address, 1, bytes("x"), LONG).orTimeout(20, TimeUnit.SECONDS);
            assertFails(late, CallException.Kind.UNREACHABLE, address).matches(failure -> !failure.mayHaveArrived());
        }
    }

    @Test
    void anotherClusterRefuses() throws Exception {
        TcpTransport b = open(config(2).callHandler((from, kind, request, responder) -> responder.answer(request)));
        assertFails(
                        client(78).call(b.boundAddress(), 1, bytes("x"), LONG),
                        CallException.Kind.REFUSED,
                        "cluster: it is 77 here, the caller has 78")
                .matches(CallException::isOtherCluster);
        assertThat(client(78).call(77, b.boundAddress(), 1, bytes("x"), LONG)).succeedsWithin(LONG);
    }

    @Test
    void refusesACallerThatIsNotAdmitted() throws Exception {
        TcpTransport b = open(config(2).admission(new Admission() {
            @Override
            public Verdict admitCall(long from, Connection connection) {
                return Verdict.refused(RefusalCode.IDENTITY, "nobody from " + connection.session());
            }
        }));
        assertFails(
                client(77).call(b.boundAddress(), 1, bytes("x"), LONG), CallException.Kind.REFUSED, "nobody from null");
    }

    @Test
    void moreRequestsThanTheLimitAreRefused() throws Exception {
        BlockingQueue<CallHandler.Responder> waiting = new LinkedBlockingQueue<>();
        TcpTransport b =
                open(config(2).maxCalls(1).callHandler((from, kind, request, responder) -> waiting.add(responder)));
        CompletableFuture<byte[]> first = client(77).call(b.boundAddress(), 1, bytes("x"), LONG);
        CallHandler.Responder responder = RecordingInbound.next(waiting);
        assertFails(
                        client(77).call(b.boundAddress(), 1, bytes("x"), LONG),
                        CallException.Kind.OVERLOADED,
                        "more than 1 requests")
                .matches(failure -> !failure.mayHaveArrived());
        responder.answer(bytes("y"));
        assertThat(first.get()).isEqualTo(bytes("y"));
    }

    @Test
    void tooManyOrTooLongRequestsDoNotEvenLeave() throws Exception {
        TcpTransport b = open(config(2).callHandler((from, kind, request, responder) -> {}));
        TcpTransport a = open(config(1).maxCalls(1).maxFrameBytes(8 << 10).chunkBytes(1 << 10));
        assertFails(
                a.call(b.boundAddress(), 1, new byte[9 << 10], LONG),
                CallException.Kind.REFUSED,
                "is more than the limit of");
        CompletableFuture<byte[]> first = a.call(b.boundAddress(), 1, bytes("x"), LONG);
        assertFails(
                        a.call(b.boundAddress(), 1, bytes("x"), LONG),
                        CallException.Kind.OVERLOADED,
                        "more than 1 requests")
                .matches(failure -> !failure.mayHaveArrived());
        first.cancel(false);
    }

    @Test
    void anAnswerAboveTheLimitLeavesItOpenWhatWasDone() throws Exception {
        TcpTransport b = open(config(2)
                .maxFrameBytes(8 << 10)
                .chunkBytes(1 << 10)
                .callHandler((from, kind, request, responder) -> responder.answer(new byte[9 << 10])));
        assertFails(
                        client(77).call(b.boundAddress(), 1, bytes("x"), LONG),
                        CallException.Kind.UNREACHABLE,
                        "is more than the limit of")
                .matches(CallException::mayHaveArrived);
    }

    @Test
    void addressesAreChecked() {
        TcpClient client = client(0);
        for (String address : List.of("host", ":1", "host:", "host:65536", "host:-1", "host:+1", "host:1x", "::1:80")) {
            assertThatThrownBy(() -> client.call(address, 0, new byte[0], LONG))
                    .as(address)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("address " + address);
        }
        assertThat(HostPort.parse("[::1]:80", "address"))
                .isEqualTo(new HostPort("::1", 80))
                .hasToString("[::1]:80");
    }

    @Test
    void requestsHaveStableBytes() {
        CallRequest request = new CallRequest(77, 1, 7, Bytes.of((byte) 1, (byte) 2), "");
        assertThat(CallRequest.CODEC.encode(request)).containsExactly(8, 77, 16, 1, 24, 7, 34, 2, 1, 2, 48, 11);
    }

    @Test
    void configurationIsChecked() {
        Map.of(
                        config(0),
                        "id 0 must not be 0, which means no node",
                        config(1).clusterId(0),
                        "clusterId 0 ",
                        config(1).chunkBytes(16 << 20),
                        "chunkBytes ",
                        config(1).snapshotBytesPerSecond(-1),
                        "snapshotBytesPerSecond -1 ",
                        config(1).snapshotBytesPerSecond(1_000),
                        "snapshotBytesPerSecond 1000 must be 0, for no limit, or",
                        new TcpSettingsBuilder(),
                        "snapshots must be given")
                .forEach((config, message) -> assertThatThrownBy(() -> TcpTransport.bind(config.build()))
                        .hasMessageStartingWith(message));
    }
}
