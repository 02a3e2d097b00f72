package dev.coracle.transport.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.contracts.MemorySnapshotStore;
import dev.coracle.raft.Bytes;
import dev.coracle.testsupport.Jvm;
import dev.coracle.transport.tcp.internal.endpoint.TcpTransport;
import dev.coracle.transport.tcp.internal.frames.FrameConnection;
import dev.coracle.transport.tcp.internal.frames.FrameConnectionTest;
import dev.coracle.transport.tcp.internal.wire.CallPart;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import java.io.DataInputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A response that waits for its reader occupies no direct memory. */
@Tag("slow")
@Tag("jdk")
class StalledReadersTest {
    private static final String DONE = "all responses arrived";
    private static final long SEED = 20_270_108;
    private static final int READERS = 50;

    /** Lets all readers stall in a response that is larger than a socket's buffers, and then reads the responses. */
    public static void main(String[] arguments) throws Exception {
        System.out.println("seed " + SEED);
        Security security = Security.valueOf(arguments[0]);
        byte[] response = new byte[3 << 20];
        new Random(SEED).nextBytes(response);
        byte[] conversation = FrameConnectionTest.conversation(
                FrameConnection.CALLS,
                CallPart.CODEC.encode(List.of(CallPart.greeting(16 << 20, false))),
                CallPart.CODEC.encode(List.of(
                        CallPart.request(1, CallRequest.CODEC.encode(new CallRequest(0, 0, 0, Bytes.EMPTY, ""))))));
        try (TcpTransport node = TcpTransport.bind(security.config(1, "127.0.0.1:0", new MemorySnapshotStore())
                .callHandler((from, kind, request, responder) -> responder.answer(response))
                .build())) {
            List<DataInputStream> readers = new ArrayList<>();
            while (readers.size() < READERS) {
                Socket socket = security.connect(node.boundAddress());
                socket.getOutputStream().write(conversation);
                DataInputStream in = new DataInputStream(socket.getInputStream());
                in.readByte();
                in.skipNBytes(in.readInt());
                in.readByte();
                readers.add(in);
            }
            for (DataInputStream in : readers) {
                List<CallPart> parts = CallPart.CODEC.decode(in.readNBytes(in.readInt()));
                if (!Arrays.equals(parts.get(0).payload(), response)) {
                    throw new AssertionError(parts.get(0).status());
                }
            }
        }
        System.out.println(DONE);
    }

    @ParameterizedTest
    @EnumSource
    void stalledReadersGetTheirWholeResponses(Security security) throws Exception {
        Process process = new ProcessBuilder(
                        Jvm.small("-Xmx2g", "-XX:MaxDirectMemorySize=2m", "-XX:TieredStopAtLevel=4")
                                .command(StalledReadersTest.class, security.name()))
                .redirectErrorStream(true)
                .start();
        try {
            assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .contains(DONE)
                    .doesNotContain("OutOf");
        } finally {
            process.destroyForcibly();
        }
    }
}
