package dev.coracle.transport.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.codec.Dialect;
import dev.coracle.contracts.MemorySnapshotStore;
import dev.coracle.contracts.RecordingInbound;
import dev.coracle.transport.tcp.internal.endpoint.TcpClient;
import dev.coracle.transport.tcp.internal.endpoint.TcpTransport;
import dev.coracle.transport.tcp.internal.frames.FrameConnection;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The transport without the optional module, which this module's tests never have. */
@Tag("slow")
class WithoutGrpcTest {
    private static final Duration LONG = Duration.ofSeconds(RecordingInbound.PATIENCE_SECONDS);

    private static TcpSettingsBuilder config() {
        return TcpTransportTest.config(1, "127.0.0.1:0", new MemorySnapshotStore());
    }

    /** A caller of an earlier release would take any response for that of raftify. */
    @Test
    void closesAGrpcConnectionWithoutAResponse() throws Exception {
        try (TcpTransport node = TcpTransport.bind(config().build());
                Socket socket = Security.PLAINTEXT.connect(node.boundAddress())) {
            socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void aSilentCloseDoesNotMeanRaftifyAndTheNextRequestUsesFramesAgain() throws Exception {
        try (TcpClient client = TcpClient.open(0, "", null, 10);
                ServerSocket port = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            for (int i = 0; i < 2; i++) {
                CompletableFuture<byte[]> call = client.call("127.0.0.1:" + port.getLocalPort(), 0, new byte[0], LONG);
                try (Socket node = port.accept()) {
                    assertThat(node.getInputStream().readNBytes(FrameConnection.CALLS.length))
                            .isEqualTo(FrameConnection.CALLS);
                }
                CallTest.assertFails(call, CallException.Kind.UNREACHABLE, "")
                        .returns(false, CallException::mayHaveArrived);
            }
        }
    }

    @Test
    void refusesRaftifysDialect() {
        assertThatThrownBy(() ->
                        TcpTransport.bind(config().dialect(Dialect.RAFT_RS).build()))
                .hasMessageContaining("coracle-transport-grpc");
    }
}
