package dev.coracle.transport.tcp;

import static dev.coracle.transport.tcp.CallTest.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.contracts.MemorySnapshotStore;
import dev.coracle.contracts.RecordingInbound;
import dev.coracle.transport.tcp.internal.endpoint.TcpClient;
import dev.coracle.transport.tcp.internal.endpoint.TcpTransport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A client makes many calls before it has a connection. */
@Timeout(120)
@Tag("slow")
@Tag("jdk")
class CallBurstTest {
    private static final Duration LONG = Duration.ofSeconds(100);
    private static final int CALLS = 1_100;

    private final BlockingQueue<Runnable> answers = new LinkedBlockingQueue<>();

    private TcpTransport node() throws IOException {
        return TcpTransport.bind(TcpTransportTest.config(2, "127.0.0.1:0", new MemorySnapshotStore())
                .maxCalls(2 * CALLS)
                .callHandler((from, kind, request, responder) -> answers.add(() -> responder.answer(request)))
                .build());
    }

    private static TcpClient client() {
        return TcpClient.open(TcpTransportTest.CLUSTER, "", null, CALLS);
    }

    private static List<CompletableFuture<byte[]>> burst(TcpClient client, String address, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> client.call(address, 0, new byte[i], LONG))
                .toList();
    }

    @Test
    void allArriveBeforeAnyIsAnswered() throws Exception {
        try (TcpTransport node = node();
                BreakableLine line = new BreakableLine(node.boundAddress(), Long.MAX_VALUE);
                TcpClient client = client()) {
            var calls = burst(client, line.address(), CALLS);
            assertFails(client.call(line.address(), 0, new byte[0], LONG), CallException.Kind.OVERLOADED, "pending");
            List<Runnable> arrived = new ArrayList<>();
            while (arrived.size() < CALLS) {
                arrived.add(RecordingInbound.next(answers));
            }
            arrived.forEach(Runnable::run);

            for (int i = 0; i < CALLS; i++) {
                assertThat(calls.get(i).get()).hasSize(i);
            }
            assertThat(answers).isEmpty();
        }
    }

    @Test
    void requestsThatWaitForASilentNodeAreNeverSent() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String address = "127.0.0.1:" + silent.getLocalPort();
            TcpClient client = client();
            var calls = burst(client, address, CALLS - 1);
            try (Socket socket = silent.accept()) {
                assertFails(
                                client.call(address, 0, new byte[0], Duration.ofMillis(50)),
                                CallException.Kind.DEADLINE,
                                address)
                        .returns(false, CallException::mayHaveArrived);
                client.close();

                calls.forEach(call -> assertFails(call, CallException.Kind.UNREACHABLE, address)
                        .returns(false, CallException::mayHaveArrived));
                assertThat(socket.getInputStream().readAllBytes())
                        .as("the greeting")
                        .hasSizeLessThan(32);
            }
        }
    }

    @Test
    void requestsToAClosedPortFailAsNotSent() throws Exception {
        String address;
        try (TcpTransport node = node()) {
            address = node.boundAddress();
        }
        try (TcpClient client = client()) {
            for (int round = 0; round < 5; round++) {
                burst(client, address, 100)
                        .forEach(call -> assertFails(call, CallException.Kind.UNREACHABLE, "Connection refused")
                                .returns(false, CallException::mayHaveArrived));
            }
        }
    }
}
