package dev.coracle.transport.grpc.internal.calls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.codec.CodecException;
import dev.coracle.transport.grpc.internal.local.GrpcSettings;
import dev.coracle.transport.grpc.internal.local.LocalGroupRegistry;
import dev.coracle.transport.grpc.internal.port.RequestMemoryLimiter;
import dev.coracle.transport.grpc.internal.support.NetworkThreads;
import dev.coracle.transport.grpc.internal.wire.CallPart;
import dev.coracle.transport.grpc.internal.wire.GrpcMethods;
import dev.coracle.transport.grpc.internal.wire.LazilySerializedPayload;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What a node does with frames of requests, seen from the connection. */
class IncomingCallStreamTest {
    private final NetworkThreads threads = NetworkThreads.ofNode(1, 0, false);

    /** The connection, which notes for how many frames it is asked. */
    private static final class Asked extends ServerCall<byte[], LazilySerializedPayload> {
        volatile int frames;
        volatile boolean ready = true;

        @Override
        public void request(int count) {
            frames += count;
        }

        @Override
        public boolean isReady() {
            return ready;
        }

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(LazilySerializedPayload message) {}

        @Override
        public void close(Status status, Metadata trailers) {}

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<byte[], LazilySerializedPayload> getMethodDescriptor() {
            return GrpcMethods.MESSAGES.server;
        }

        @Override
        public Attributes getAttributes() {
            return Attributes.EMPTY;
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
        GrpcSettings config = new GrpcSettings();
        config.clusterId = 1;
        config.callHandler = (from, kind, request, reply) -> reply.answer(request);
        IncomingCallStream calls = new IncomingCallStream(
                threads.timer,
                threads,
                new RequestDispatcher(10, 100, 100, RequestMemoryLimiter.PROCESS),
                new RpcService(config, new LocalGroupRegistry(config)),
                1 << 20,
                connection);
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
