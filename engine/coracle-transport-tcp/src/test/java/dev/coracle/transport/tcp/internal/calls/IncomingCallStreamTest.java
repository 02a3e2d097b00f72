package dev.coracle.transport.tcp.internal.calls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.codec.CodecException;
import dev.coracle.node.transport.ConnectionLimit;
import dev.coracle.transport.tcp.internal.frames.FrameStream;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistry;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.port.AcceptedConnection;
import dev.coracle.transport.tcp.internal.port.RequestMemoryLimiter;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.wire.CallPart;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What a node does with frames of requests, seen from the connection. */
class IncomingCallStreamTest {
    private final NetworkThreads threads = NetworkThreads.ofNode(1, false);

    /** The connection, which notes for how many frames it is asked. */
    private static final class Asked implements FrameStream.Accepted {
        volatile int frames;
        volatile boolean ready = true;

        @Override
        public void request() {
            frames += 1;
        }

        @Override
        public boolean isReady() {
            return ready;
        }

        @Override
        public void send(LazilySerializedPayload message) {}

        @Override
        public void end(CallStatus status) {}

        @Override
        public boolean hasEnded() {
            return false;
        }

        @Override
        public Connection caller() {
            return new Connection(null, null);
        }
    }

    @AfterEach
    void close() {
        threads.close(1_000);
    }

    private static byte[] frame(long number) {
        return CallPart.CODEC.encode(List.of(CallPart.request(number, new byte[0])));
    }

    @Test
    void requestsWaitForACallerThatDoesNotReadItsAnswers() {
        Asked connection = new Asked();
        TcpSettings config = new TcpSettings();
        config.clusterId = 1;
        config.callHandler = (from, kind, request, reply) -> reply.answer(request);
        IncomingCallStream calls = new IncomingCallStream(
                threads.timer,
                threads,
                new RequestDispatcher(10, 100, 100, RequestMemoryLimiter.PROCESS),
                new RpcService(config, new LocalGroupRegistry(config)),
                1 << 20,
                connection,
                new AcceptedConnection(null, new ConnectionLimit(48).accept(() -> {}), null));
        calls.onMessage(frame(1 << 20));
        assertThat(connection.frames).isEqualTo(2);
        connection.ready = false;
        calls.onMessage(frame(1));
        while (threads.handlers.getCompletedTaskCount() == 0) {
            Thread.onSpinWait();
        }
        assertThat(connection.frames).as("the next frame is not asked for").isEqualTo(2);
        connection.ready = true;
        calls.onReady();
        while (connection.frames == 2) {
            Thread.onSpinWait();
        }
        calls.onReady();
        assertThat(connection.frames).isEqualTo(3);
    }

    @Test
    void aFrameHasNoMorePartsThanOneIsSentWith() throws CodecException {
        List<CallPart> most = Collections.nCopies(1228, CallPart.request(1, new byte[0]));
        assertThat(CallPart.CODEC.decode(CallPart.CODEC.encode(most))).hasSize(1228);
        List<CallPart> more = Collections.nCopies(1229, CallPart.request(1, new byte[0]));
        assertThatThrownBy(() -> CallPart.CODEC.decode(CallPart.CODEC.encode(more)))
                .isInstanceOf(CodecException.class)
                .hasMessageContaining("more than 1228 in one frame");
    }
}
