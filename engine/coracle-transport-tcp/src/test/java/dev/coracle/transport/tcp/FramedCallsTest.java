package dev.coracle.transport.tcp;

import static dev.coracle.transport.tcp.CallTest.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.coracle.contracts.MemorySnapshotStore;
import dev.coracle.contracts.RecordingInbound;
import dev.coracle.node.transport.FlushBatcher;
import dev.coracle.raft.Bytes;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Mutations;
import dev.coracle.transport.tcp.internal.endpoint.TcpClient;
import dev.coracle.transport.tcp.internal.endpoint.TcpTransport;
import dev.coracle.transport.tcp.internal.frames.FrameConnection;
import dev.coracle.transport.tcp.internal.frames.FrameConnectionTest;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.CallHandler.Responder;
import dev.coracle.transport.tcp.internal.wire.CallPart;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/** The framework's own requests between nodes and clients , many in a frame. */
@ParameterizedClass(name = "in bundles: {0}, {1}")
@CsvSource({"false, PLAINTEXT", "true, PLAINTEXT", "true, TLS"})
@Tag("slow")
@Tag("jdk")
class FramedCallsTest {
    private static final Duration LONG = Duration.ofSeconds(RecordingInbound.PATIENCE_SECONDS);
    private static final int ECHO = 0;
    private static final int WAIT = 1;
    private static final int REFUSE = 2;
    private static final int THROW = 3;
    private static final int ANSWER_TOO_MUCH = 4;
    private static final int ANSWER_MUCH = 5;
    private static final int FORGET = 6;
    private static final int BLOCK = 7;
    private static final int MAX_FRAME_BYTES = 128 << 10;
    private static final int MAX_CALLS = 500;

    @Parameter(0)
    boolean inBundles;

    @Parameter(1)
    Security security;

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final BlockingQueue<CallHandler.Responder> waiting = new LinkedBlockingQueue<>();
    private final CompletableFuture<byte[]> unblocked = new CompletableFuture<>();

    @AfterEach
    void closeAll() throws Exception {
        unblocked.complete(new byte[0]);
        for (AutoCloseable one : opened) {
            one.close();
        }
    }

    private void handle(long from, int kind, byte[] request, CallHandler.Responder responder) {
        switch (kind) {
            case ECHO -> responder.answer(request);
            case WAIT -> waiting.add(responder);
            case REFUSE -> responder.refuse("not now");
            case THROW -> throw new IllegalStateException("thrown on purpose by a test");
            case ANSWER_TOO_MUCH -> responder.answer(new byte[MAX_FRAME_BYTES]);
            case ANSWER_MUCH -> responder.answer(new byte[MAX_FRAME_BYTES * 3 / 4]);
            case BLOCK -> responder.answer(unblocked.join());
            default -> {}
        }
    }

    private TcpTransport node(String address) throws IOException {
        TcpTransport node = TcpTransport.bind(security.config(2, address, new MemorySnapshotStore())
                .maxFrameBytes(MAX_FRAME_BYTES)
                .chunkBytes(MAX_FRAME_BYTES / 2)
                .maxCalls(MAX_CALLS)
                .callHandler(this::handle)
                .build());
        opened.add(node);
        return node;
    }

    /** Returns a client that is connected to the node. */
    private TcpClient client(String address) throws Exception {
        TcpClient client =
                TcpClient.open(TcpTransportTest.CLUSTER, "", security.channel(), TcpSettings.DEFAULT_MAX_CALLS);
        opened.add(client);
        connect(client, address);
        return client;
    }

    private static void connect(TcpClient client, String address) throws Exception {
        client.call(address, ECHO, new byte[0], LONG).get();
    }

    private CompletableFuture<byte[]> call(
            TcpClient client, String address, int kind, byte[] request, Duration timeout) {
        return inBundles
                ? client.callInBundle(TcpTransportTest.CLUSTER, address, kind, request, timeout)
                : client.call(address, kind, request, timeout);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void eachRequestGetsItsOwnAnswerHoweverManyThereAre() throws Exception {
        String address = node("127.0.0.1:0").boundAddress();
        TcpClient client = client(address);
        Map<Integer, CompletableFuture<byte[]>> calls = new ConcurrentHashMap<>();
        List<Thread> threads = new ArrayList<>();
        for (int thread = 0; thread < 4; thread++) {
            int first = thread;
            threads.add(new Thread(() -> {
                for (int i = first; i < 400; i += 4) {
                    // Some are longer than a frame that has several.
                    calls.put(i, call(client, address, ECHO, new byte[i * (i % 40 == 0 ? 60 : 3)], LONG));
                }
            }));
        }
        threads.forEach(Thread::start);
        for (Thread thread : threads) {
            thread.join();
        }
        for (int i = 0; i < 400; i++) {
            assertThat(calls.get(i).get()).as("answer " + i).hasSize(i * (i % 40 == 0 ? 60 : 3));
        }
    }

    @Test
    void onlyBundlesThatNeverBlockStayOnTheNetworksThreads() throws Exception {
        CallHandler handler = new CallHandler() {
            @Override
            public void handle(long from, int kind, byte[] request, Responder responder) {
                if (kind == WAIT) {
                    waiting.add(responder);
                } else {
                    responder.answer(bytes(Thread.currentThread().getName()));
                }
            }

            @Override
            public int maxInlineBytes(int kind) {
                return kind == ECHO ? 100 : 0;
            }
        };
        TcpTransport node = TcpTransport.bind(security.config(2, "127.0.0.1:0", new MemorySnapshotStore())
                .callHandler(handler)
                .build());
        opened.add(node);
        String address = node.boundAddress();
        TcpClient client = client(address);
        client.completeBundlesInline(100);
        String expected = inBundles ? "coracle-net" : "coracle-call";

        assertThat(call(client, address, ECHO, new byte[0], LONG).get())
                .asString()
                .startsWith(expected);
        assertThat(call(client, address, BLOCK, new byte[0], LONG).get())
                .asString()
                .startsWith("coracle-call");
        assertThat(call(client, address, ECHO, new byte[100], LONG).get())
                .asString()
                .startsWith("coracle-call");
        BlockingQueue<String> completers = new LinkedBlockingQueue<>();
        var unused = call(client, address, WAIT, new byte[0], LONG)
                .thenRun(() -> completers.add(Thread.currentThread().getName()));
        RecordingInbound.next(waiting).answer(new byte[0]);
        assertThat(RecordingInbound.next(completers)).startsWith(expected);
    }

    @Test
    void theRequestsOfOneThreadAreHandledInOrder() throws Exception {
        String address = node("127.0.0.1:0").boundAddress();
        TcpClient client = client(address);
        List<CompletableFuture<byte[]>> calls = new ArrayList<>();
        for (int i = 0; i < MAX_CALLS; i++) {
            calls.add(call(client, address, WAIT, new byte[1_000], LONG));
        }
        for (int i = 0; i < MAX_CALLS; i++) {
            RecordingInbound.next(waiting).answer(bytes("" + i));
        }
        for (int i = 0; i < MAX_CALLS; i++) {
            assertThat(calls.get(i).get()).isEqualTo(bytes("" + i));
        }
    }

    @Test
    void aRequestThatIsRefusedOrThrowsFailsAlone() throws Exception {
        String address = node("127.0.0.1:0").boundAddress();
        TcpClient client = client(address);
        List<CompletableFuture<byte[]>> calls = new ArrayList<>();
        FlushBatcher.run(2, () -> {
            for (int kind : new int[] {ECHO, REFUSE, THROW, ECHO}) {
                calls.add(call(client, address, kind, bytes("x"), LONG));
            }
            calls.add(client.callInBundle(TcpTransportTest.CLUSTER + 1, address, ECHO, bytes("x"), LONG));
            calls.add(call(client, address, ECHO, bytes("x"), LONG));
        });
        assertFails(calls.get(1), CallException.Kind.REFUSED, "not now");
        assertFails(calls.get(2), CallException.Kind.UNREACHABLE, "thrown on purpose");
        assertFails(calls.get(4), CallException.Kind.REFUSED, "cluster").matches(CallException::isOtherCluster);
        for (int i : new int[] {0, 3, 5}) {
            assertThat(calls.get(i).get()).isEqualTo(bytes("x"));
        }
    }

    @Test
    void aFailureSaysWhetherTheRequestMayHaveArrived() throws Exception {
        String address = node("127.0.0.1:0").boundAddress();
        TcpClient client = client(address);
        assertFails(call(client, address, REFUSE, bytes("x"), LONG), CallException.Kind.REFUSED, "not now")
                .matches(failure -> !failure.mayHaveArrived());
        assertFails(call(client, address, THROW, bytes("x"), LONG), CallException.Kind.UNREACHABLE, "thrown on purpose")
                .matches(CallException::mayHaveArrived);
        assertFails(
                        call(client, address, ANSWER_TOO_MUCH, bytes("x"), LONG),
                        CallException.Kind.UNREACHABLE,
                        "is more than the limit of")
                .matches(CallException::mayHaveArrived);
    }

    @Test
    void anAnswerThatTheCallerDoesNotTakeLeavesTheOthersAlone() throws Exception {
        String address = node("127.0.0.1:0").boundAddress();
        TcpTransport caller = TcpTransport.bind(security.config(1, "127.0.0.1:0", new MemorySnapshotStore())
                .maxFrameBytes(MAX_FRAME_BYTES / 2)
                .chunkBytes(MAX_FRAME_BYTES / 4)
                .build());
        opened.add(caller);
        connect(caller.client(), address);
        CompletableFuture<byte[]> other = call(caller.client(), address, WAIT, bytes("x"), LONG);
        assertFails(
                        call(caller.client(), address, ANSWER_MUCH, bytes("x"), LONG),
                        CallException.Kind.UNREACHABLE,
                        "exceeds the caller's limit of 65536")
                .matches(CallException::mayHaveArrived);
        RecordingInbound.next(waiting).answer(bytes("y"));
        assertThat(other.get()).isEqualTo(bytes("y"));
    }

    @Test
    void moreRequestsThanTheLimitAreRefused() throws Exception {
        String address = node("127.0.0.1:0").boundAddress();
        TcpClient client = client(address);
        List<CompletableFuture<byte[]>> calls = new ArrayList<>();
        for (int i = 0; i < 2 * MAX_CALLS; i++) {
            calls.add(call(client, address, WAIT, bytes("x"), LONG));
        }
        CompletableFuture<?>[] all = calls.toArray(new CompletableFuture<?>[0]);
        assertThat(CompletableFuture.anyOf(all)).as("one is refused").failsWithin(LONG);
        while (!CompletableFuture.allOf(all).isDone()) {
            CallHandler.Responder responder = waiting.poll(1, TimeUnit.MILLISECONDS);
            if (responder != null) {
                responder.answer(bytes("y"));
            }
        }
        for (CompletableFuture<byte[]> call : calls) {
            if (call.isCompletedExceptionally()) {
                assertFails(call, CallException.Kind.OVERLOADED, "more than 500 requests")
                        .matches(failure -> !failure.mayHaveArrived());
            }
        }
        assertThat(call(client, address, ECHO, bytes("z"), LONG).get()).isEqualTo(bytes("z"));
    }

    @Test
    void aRequestWithoutAnAnswerEndsAtItsDeadlineAndAnotherConnectionIsOpened() throws Exception {
        String address = node("127.0.0.1:0").boundAddress();
        TcpClient client = client(address);
        CompletableFuture<byte[]> other = call(client, address, WAIT, bytes("x"), LONG);
        assertFails(
                        call(client, address, FORGET, bytes("x"), Duration.ofMillis(50)),
                        CallException.Kind.DEADLINE,
                        ": no answer in time")
                .matches(CallException::mayHaveArrived);
        connect(client, address);
        RecordingInbound.next(waiting).answer(bytes("y"));
        assertThat(other.get()).as("what was under way on the old connection").isEqualTo(bytes("y"));
    }

    @Test
    void requestsOnOneConnectionEndEachAtItsOwnDeadline() throws Exception {
        String address = node("127.0.0.1:0").boundAddress();
        TcpClient client = client(address);
        CompletableFuture<byte[]> patient = call(client, address, WAIT, bytes("x"), Duration.ofNanos(Long.MAX_VALUE));
        List<CompletableFuture<byte[]>> hasty = new ArrayList<>();
        for (int millis : new int[] {1_100, 40, 0, 41, 200}) {
            hasty.add(call(client, address, FORGET, bytes("x"), Duration.ofMillis(millis)));
        }
        for (CompletableFuture<byte[]> call : hasty) {
            assertFails(call, CallException.Kind.DEADLINE, ": no answer in time");
        }
        RecordingInbound.next(waiting).answer(bytes("y"));
        assertThat(patient.get()).isEqualTo(bytes("y"));
    }

    @Test
    void aCancelledRequestFreesItsPlace() throws Exception {
        String address = node("127.0.0.1:0").boundAddress();
        TcpTransport caller = TcpTransport.bind(security.config(1, "127.0.0.1:0", new MemorySnapshotStore())
                .maxCalls(2)
                .build());
        opened.add(caller);
        connect(caller.client(), address);
        for (int i = 0; i < 10; i++) {
            assertThat(call(caller.client(), address, FORGET, bytes("x"), LONG).cancel(false))
                    .isTrue();
        }
        assertThat(call(caller.client(), address, ECHO, bytes("x"), LONG).get()).isEqualTo(bytes("x"));
    }

    @Test
    void aHandlerThatBlocksDoesNotHoldBackTheRepliesBeforeItInItsFrame() throws Exception {
        String address = node("127.0.0.1:0").boundAddress();
        TcpClient client = client(address);
        List<CompletableFuture<byte[]>> calls = new ArrayList<>();
        FlushBatcher.run(2, () -> {
            calls.add(call(client, address, ECHO, bytes("x"), LONG));
            calls.add(call(client, address, BLOCK, bytes("y"), LONG));
        });
        assertThat(calls.get(0).get()).isEqualTo(bytes("x"));
        unblocked.complete(bytes("z"));
        assertThat(calls.get(1).get()).isEqualTo(bytes("z"));
    }

    @Test
    void aCallToAClosingNodeMayHaveArrivedAndTheClientReconnects() throws Exception {
        TcpTransport node = node("127.0.0.1:0");
        String address = node.boundAddress();
        TcpClient client = client(address);
        CompletableFuture<byte[]> call = call(client, address, WAIT, bytes("x"), LONG);
        RecordingInbound.next(waiting);
        node.close();
        assertFails(call, CallException.Kind.UNREACHABLE, address).matches(CallException::mayHaveArrived);
        node(address);
        connect(client, address);
    }

    @Test
    void aClientThatIsClosedBreaksItsRequestsOffAndTakesNoMore() throws Exception {
        String address = node("127.0.0.1:0").boundAddress();
        TcpClient client = client(address);
        CompletableFuture<byte[]> call = call(client, address, WAIT, bytes("x"), LONG);
        RecordingInbound.next(waiting);
        client.close();
        assertFails(call, CallException.Kind.UNREACHABLE, address).matches(CallException::mayHaveArrived);
        assertFails(call(client, address, ECHO, bytes("x"), LONG), CallException.Kind.UNREACHABLE, address)
                .matches(failure -> !failure.mayHaveArrived());
    }

    @Test
    void aClientThatIsClosedBreaksOffWhatAnEarlierConnectionHas() throws Exception {
        String address = node("127.0.0.1:0").boundAddress();
        TcpClient client = client(address);
        CompletableFuture<byte[]> call = call(client, address, WAIT, bytes("x"), LONG);
        RecordingInbound.next(waiting);
        assertFails(
                call(client, address, FORGET, bytes("x"), Duration.ofMillis(50)),
                CallException.Kind.DEADLINE,
                ": no answer in time");
        connect(client, address);
        client.close();
        assertThat(call).failsWithin(LONG);
    }

    @Test
    void requestsToANodeThatDoesNotGreetAreNotSent() throws Exception {
        TcpClient client =
                TcpClient.open(TcpTransportTest.CLUSTER, "", security.channel(), TcpSettings.DEFAULT_MAX_CALLS);
        opened.add(client);
        try (ServerSocket port = security.listen()) {
            String address = "127.0.0.1:" + port.getLocalPort();
            CompletableFuture<byte[]> patient = call(client, address, ECHO, bytes("x"), LONG);
            try (Socket node = port.accept()) {
                assertFails(
                                call(client, address, ECHO, bytes("x"), Duration.ofMillis(20)),
                                CallException.Kind.DEADLINE,
                                "no answer in time")
                        .matches(failure -> !failure.mayHaveArrived());

                byte[] emptyFrame = new byte[5];
                node.getOutputStream().write(emptyFrame);

                assertFails(patient, CallException.Kind.UNREACHABLE, "another protocol")
                        .matches(failure -> !failure.mayHaveArrived());
            }
        }
    }

    @Test
    void aResponseThatIsStillArrivingIsASignOfLife() throws Exception {
        TcpClient client =
                TcpClient.open(TcpTransportTest.CLUSTER, "", security.channel(), TcpSettings.DEFAULT_MAX_CALLS);
        opened.add(client);
        try (ServerSocket port = security.listen()) {
            String address = "127.0.0.1:" + port.getLocalPort();
            CompletableFuture<byte[]> reply = call(client, address, ECHO, bytes("x"), LONG);
            try (Socket node = port.accept()) {
                byte[] greeting = CallPart.CODEC.encode(List.of(CallPart.greeting(MAX_FRAME_BYTES, false)));
                node.getOutputStream().write(FrameConnectionTest.conversation(new byte[0], greeting));
                assertThat(client.isReceiving(address, LONG)).isFalse();

                node.getOutputStream().write(FrameConnectionTest.conversation(new byte[0], new byte[100]), 0, 50);

                Await.until("a sign of life", () -> client.isReceiving(address, LONG));
                assertThat(client.isReceiving("127.0.0.1:1", LONG)).isFalse();
                assertThat(reply).isNotDone();
            }
        }
    }

    @Test
    void oneSilentConnectionIsEnoughToReplaceBoth() throws Exception {
        BreakableLine line = new BreakableLine(node("127.0.0.1:0").boundAddress(), Long.MAX_VALUE);
        opened.add(line);
        TcpClient client =
                TcpClient.open(TcpTransportTest.CLUSTER, "", security.channel(), TcpSettings.DEFAULT_MAX_CALLS);
        opened.add(client);
        connect(client, line.address());

        byte[] large = new byte[CallPart.FRAME_BYTES];
        call(client, line.address(), ECHO, large, LONG).get();

        line.forget();
        while (line.framed.get() == 2) {
            assertThat(call(client, line.address(), FORGET, bytes("x"), Duration.ofMillis(50)))
                    .failsWithin(LONG);
        }

        assertThat(call(client, line.address(), ECHO, large, LONG).get()).isEqualTo(large);
        assertThat(line.unframed).hasValue(0);
    }

    @Test
    void aLargeRequestFailsBeforeItsDeadlineIfOnlyItsConnectionIsSilentBetweenFrames() throws Exception {
        assumeTrue(security == Security.PLAINTEXT && inBundles, "takes seconds, so it runs once");
        String address = node("127.0.0.1:0").boundAddress();
        BreakableLine line = new BreakableLine(address, Long.MAX_VALUE);
        BreakableLine congested = new BreakableLine(address, Long.MAX_VALUE);
        opened.addAll(List.of(line, congested));
        TcpClient client = client(line.address());
        connect(client, congested.address());
        byte[] large = new byte[CallPart.FRAME_BYTES];
        congested.stallResponsesAfter(large.length / 2);
        CompletableFuture<byte[]> slow = call(client, congested.address(), ECHO, large, Duration.ofHours(1));

        // The second round outlasts the time after which the congested connection would be closed.
        for (int round = 0; round < 2; round++) {
            assertThat(call(client, line.address(), ECHO, large, LONG).get()).isEqualTo(large);
            line.forgetNewest();
            CompletableFuture<byte[]> lost = call(client, line.address(), ECHO, large, Duration.ofHours(1));
            Await.until("the request ends", () -> {
                connect(client, line.address());
                connect(client, congested.address());
                return lost.isDone();
            });
            assertThatThrownBy(lost::join).hasMessageContaining("gone silent");
        }

        congested.stallResponsesAfter(Long.MAX_VALUE);
        assertThat(slow.get()).isEqualTo(large);
    }

    /** Whoever damages its requests gets an end, and everybody else goes on. */
    @Test
    void damagedFramesEndTheirConnectionAlone() throws Exception {
        Mutations mutations = new Mutations("requests in frames", 20_261_224);
        String address = node("127.0.0.1:0").boundAddress();
        TcpClient client = client(address);
        CallRequest hello = new CallRequest(TcpTransportTest.CLUSTER, 0, ECHO, Bytes.of(bytes("hello")), "");
        byte[] request = CallRequest.CODEC.encode(hello);
        byte[] sound = FrameConnectionTest.conversation(
                FrameConnection.CALLS,
                CallPart.CODEC.encode(List.of(CallPart.request(1 << 20, new byte[0]))),
                CallPart.CODEC.encode(
                        inBundles
                                ? List.of(CallPart.bundle(1024, List.of(hello, hello)))
                                : List.of(CallPart.request(1, request), CallPart.request(2, request))),
                CallPart.CODEC.encode(List.of(CallPart.request(3, request))));
        for (int round = 0; round < (security == Security.TLS ? 50 : 150); round++) {
            try (Socket socket = security.connect(address)) {
                socket.setSoTimeout(20_000);
                socket.getOutputStream().write(mutations.mutated(sound));
                socket.shutdownOutput();
                socket.getInputStream().readAllBytes();
            } catch (IOException reset) {
                // An end, too.
            }
        }
        assertThat(call(client, address, ECHO, bytes("x"), LONG).get()).isEqualTo(bytes("x"));
    }
}
