package dev.coracle.transport.tcp;

import static dev.coracle.transport.tcp.CallTest.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.contracts.MemorySnapshotStore;
import dev.coracle.contracts.RecordingInbound;
import dev.coracle.node.transport.HostPort;
import dev.coracle.raft.Bytes;
import dev.coracle.testsupport.Await;
import dev.coracle.transport.tcp.internal.endpoint.TcpClient;
import dev.coracle.transport.tcp.internal.endpoint.TcpTransport;
import dev.coracle.transport.tcp.internal.frames.FrameConnection;
import dev.coracle.transport.tcp.internal.frames.FrameConnectionTest;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.port.RequestMemoryLimiter;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.wire.CallPart;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A node with too many callers, too many waiting answers, or blocked threads. */
@ParameterizedClass
@EnumSource(Security.class)
@Tag("slow")
@Tag("jdk")
class LimitsTest {
    private static final Duration LONG = Duration.ofSeconds(RecordingInbound.PATIENCE_SECONDS);
    private static final byte[] NOTHING = {};
    private static final byte[] LARGE = new byte[600_000];
    private static final int ECHO = 0;
    private static final int JOIN = 1;
    private static final int COMMAND = 2;
    private static final int QUERY = 3;
    private static final int WAIT = 4;
    private static final int BLOCK = 5;

    @Parameter
    Security security;

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final BlockingQueue<CallHandler.Responder> waiting = new LinkedBlockingQueue<>();
    private final CompletableFuture<Boolean> testOver = new CompletableFuture<>();
    private final AtomicInteger commands = new AtomicInteger();
    private long reservedBytes;
    private final RecordingInbound inbound = new RecordingInbound();

    private final class Handler implements CallHandler {
        @Override
        public void handle(long from, int kind, byte[] request, Responder responder) {
            switch (kind) {
                case COMMAND -> {
                    commands.incrementAndGet();
                    responder.answer(LARGE);
                }
                case QUERY -> responder.answerOrRepeat(LARGE, LONG);
                case WAIT -> waiting.add(responder);
                case BLOCK -> {
                    waiting.add(responder);
                    testOver.join();
                }
                default -> responder.answer(request);
            }
        }

        @Override
        public long reservedRequestBytes() {
            return reservedBytes;
        }

        @Override
        public boolean isEssential(int kind) {
            return kind == JOIN;
        }
    }

    @AfterEach
    void closeAll() throws Exception {
        testOver.complete(true);
        for (int i = opened.size() - 1; i >= 0; i--) {
            opened.get(i).close();
        }
    }

    private <T extends AutoCloseable> T keep(T closeable) {
        opened.add(closeable);
        return closeable;
    }

    private TcpSettingsBuilder config(long id) {
        return security.config(id, "127.0.0.1:0", new MemorySnapshotStore()).callHandler(new Handler());
    }

    private TcpTransport node(TcpSettingsBuilder config) throws IOException {
        TcpTransport node = keep(TcpTransport.bind(config.build()));
        node.start(inbound);
        return node;
    }

    private TcpClient client() {
        return keep(TcpClient.open(0, "", security.channel(), TcpSettings.DEFAULT_MAX_CALLS));
    }

    private static TcpClient connected(TcpClient client, String address) throws Exception {
        client.call(address, ECHO, NOTHING, LONG).get();
        return client;
    }

    private Socket socket(String address) throws IOException {
        Socket socket = keep(new Socket());
        socket.setReceiveBufferSize(4096);
        socket.setSoTimeout((int) LONG.toMillis());
        socket.connect(new InetSocketAddress(
                "127.0.0.1", HostPort.parse(address, "address").port()));
        return socket;
    }

    /** A client's connection that the node has admitted, and that reads no answers. */
    private Socket framedSocket(String address) throws IOException {
        Socket socket = keep(security.connect(address));
        socket.getOutputStream().write(FrameConnection.CALLS);
        send(socket, CallPart.request(16 << 20, NOTHING));
        send(socket, CallPart.request(1, CallRequest.CODEC.encode(new CallRequest(0, 0, ECHO, Bytes.EMPTY, ""))));
        DataInputStream in = new DataInputStream(socket.getInputStream());
        for (int i = 0; i < 2; i++) {
            assertThat(in.read()).isZero();
            in.skipNBytes(in.readInt());
        }
        return socket;
    }

    private static void send(Socket socket, CallPart part) throws IOException {
        byte[] frame = CallPart.CODEC.encode(List.of(part));
        DataOutputStream out = new DataOutputStream(socket.getOutputStream());
        out.write(0); // The frame kind of a message.
        out.writeInt(frame.length);
        out.write(frame);
    }

    private static void assertOverloaded(CompletableFuture<byte[]> call, String text) {
        assertFails(call, CallException.Kind.OVERLOADED, text).matches(failure -> !failure.mayHaveArrived());
    }

    private static void untilServed(TcpClient client, String address, byte[] request) {
        long end = System.nanoTime() + LONG.toNanos();
        while (client.call(address, COMMAND, request, LONG)
                        .exceptionally(failure -> null)
                        .join()
                == null) {
            assertThat(System.nanoTime()).as("room is released").isLessThan(end);
        }
    }

    @Test
    void aFullPortRefusesNewClientsAndServesMembersJoinersAndEarlierClients() throws Exception {
        String address = node(config(2).maxIncomingConnections(48)).boundAddress();
        TcpClient early = connected(client(), address);
        Socket leaving = framedSocket(address);
        for (int i = 0; i < 30; i++) {
            framedSocket(address);
        }
        for (int i = 0; i < 40; i++) {
            socket(address);
        }
        TcpClient late = client();
        assertOverloaded(late.call(address, COMMAND, NOTHING, LONG), "more client connections");
        assertThat(commands).hasValue(0);
        assertThat(late.call(address, JOIN, NOTHING, LONG)).succeedsWithin(LONG);
        assertThat(early.call(address, ECHO, NOTHING, LONG)).succeedsWithin(LONG);
        leaving.close();
        untilServed(late, address, NOTHING);

        // The port is full again.
        TcpTransport member = node(config(1));
        member.setPeer(2, address);
        FrameConnectionTest.greet(member, inbound, 1);
        assertThat(member.call(address, ECHO, NOTHING, LONG)).succeedsWithin(LONG);
    }

    @Test
    void clientsCannotUseUpTheRequestsOfMembers() throws Exception {
        String address = node(config(2).maxCalls(8)).boundAddress();
        TcpClient busy = client();
        for (int i = 0; i < 8; i++) {
            var unused = busy.call(address, WAIT, NOTHING, LONG);
            RecordingInbound.next(waiting);
        }
        assertOverloaded(client().call(address, ECHO, NOTHING, LONG), "more than 8 requests");
        assertThat(node(config(1)).call(address, ECHO, NOTHING, LONG)).succeedsWithin(LONG);
    }

    @ParameterizedTest
    @ValueSource(ints = {20_000, 3_000_000})
    void requestsBeyondTheByteLimitAreRefusedAndNotExecuted(int size) throws Exception {
        TcpSettings config = config(2).build();
        config.requestBudget = new RequestMemoryLimiter(10_000);
        TcpTransport node = keep(TcpTransport.bind(config));
        node.start(inbound);
        String address = node.boundAddress();
        TcpClient client = connected(client(), address);
        var unused = client.call(address, WAIT, new byte[size], LONG);
        CallHandler.Responder first = RecordingInbound.next(waiting);

        for (int refused : new int[] {3_000, 30_000, 3 << 20}) {
            assertOverloaded(client.call(address, COMMAND, new byte[refused], LONG), "bytes of requests");
        }
        assertThat(client().call(address, ECHO, new byte[1_000], LONG)).succeedsWithin(LONG);
        first.answer(NOTHING);
        untilServed(client, address, new byte[size]);
        assertThat(commands).hasValue(1);
    }

    @Test
    void aLargeRequestCountsFromItsFirstByteUntilItsConnectionCloses() throws Exception {
        TcpSettings config = config(2).build();
        RequestMemoryLimiter budget = new RequestMemoryLimiter(10_000);
        config.requestBudget = budget;
        String address = keep(TcpTransport.bind(config)).boundAddress();
        Socket slow = framedSocket(address);
        slow.getOutputStream().write(new byte[] {0, 0, 16, 0, 0, 1});
        Await.until(() -> budget.freeBytes() < 0);

        assertOverloaded(client().call(address, COMMAND, LARGE, LONG), "bytes of requests");
        slow.close();
        Await.until(() -> budget.freeBytes() == budget.maxBytes());
        assertThat(client().call(address, COMMAND, LARGE, LONG)).succeedsWithin(LONG);
        assertThat(commands).hasValue(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {20_000, 3 << 20})
    void aHandlerRaisesTheByteLimit(int size) throws Exception {
        reservedBytes = size * 3L / 2;
        TcpSettings config = config(2).build();
        config.requestBudget = new RequestMemoryLimiter(10_000);
        TcpTransport node = keep(TcpTransport.bind(config));
        node.start(inbound);
        String address = node.boundAddress();
        TcpClient client = connected(client(), address);
        for (int i = 0; i < 2; i++) {
            var unused = client.call(address, WAIT, new byte[size], LONG);
            RecordingInbound.next(waiting);
        }
        assertOverloaded(client.call(address, COMMAND, new byte[size], LONG), "bytes of requests");
    }

    @Test
    void withoutMemoryForAnswersEachCallerLearnsWhetherItsRequestMayBeDone() throws Exception {
        String address = node(config(2).maxAnswerBytes(1 << 20)).boundAddress();
        TcpClient client = connected(client(), address);
        Socket stalled = framedSocket(address);
        send(stalled, CallPart.request(1, CallRequest.CODEC.encode(new CallRequest(0, 0, WAIT, Bytes.EMPTY, ""))));
        RecordingInbound.next(waiting).answer(new byte[15 << 20]);

        assertOverloaded(client.call(address, QUERY, NOTHING, LONG), "bytes of replies");
        assertThat(client.call(address, ECHO, new byte[1_000], LONG))
                .as("a small answer")
                .succeedsWithin(LONG);
        assertFails(client.call(address, COMMAND, NOTHING, LONG), CallException.Kind.UNREACHABLE, "was dropped")
                .matches(CallException::mayHaveArrived);
        assertOverloaded(client.call(address, COMMAND, NOTHING, LONG), "bytes of replies");
        assertThat(commands).hasValue(1);
        assertThat(node(config(1)).call(address, COMMAND, NOTHING, LONG))
                .as("a member")
                .succeedsWithin(LONG);
        stalled.close();
        untilServed(client, address, NOTHING);
    }

    @Test
    void queriesWaitForTheirTurn() throws Exception {
        String address = node(config(2).maxAnswerBytes(4 << 20)).boundAddress();
        TcpClient client = connected(client(), address);
        List<CompletableFuture<Integer>> sizes = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            sizes.add(client.call(address, QUERY, NOTHING, LONG).thenApply(answer -> answer.length));
        }
        assertThat(sizes).allSatisfy(size -> assertThat(size.get()).isEqualTo(LARGE.length));
    }

    @Test
    void blockedHandlersAndCallbacksDelayNeitherDeadlinesNorClosing() throws Exception {
        String address = node(config(2)).boundAddress();
        TcpTransport node = node(config(1));
        connected(node.client(), address);
        for (int i = 0; i < 4; i++) {
            var unused = client().call(node.boundAddress(), BLOCK, NOTHING, LONG);
            RecordingInbound.next(waiting);
        }
        for (int i = 0; i < 4; i++) {
            CompletableFuture<Boolean> blocked = new CompletableFuture<>();
            var unused = node.call(address, WAIT, NOTHING, LONG).thenRun(() -> {
                blocked.complete(true);
                testOver.join();
            });
            RecordingInbound.next(waiting).answer(NOTHING);
            assertThat(blocked).succeedsWithin(LONG);
        }
        CompletableFuture<byte[]> patient = node.call(address, ECHO, NOTHING, Duration.ofHours(1));
        for (int kind : new int[] {ECHO, WAIT}) {
            assertFails(node.call(address, kind, NOTHING, Duration.ofMillis(50)), CallException.Kind.DEADLINE, address);
        }
        node.close();
        assertThat(patient.handle((answer, failure) -> failure))
                .succeedsWithin(LONG)
                .isInstanceOf(CallException.class);
    }
}
