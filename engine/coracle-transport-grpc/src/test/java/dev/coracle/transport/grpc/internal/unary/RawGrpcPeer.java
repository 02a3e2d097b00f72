package dev.coracle.transport.grpc.internal.unary;

import dev.coracle.contracts.RecordingInbound;
import dev.coracle.transport.tcp.internal.dial.Dialer;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** A caller that sends arbitrary bytes to a gRPC method. */
public final class RawGrpcPeer implements AutoCloseable {
    public final BlockingQueue<byte[]> answers = new LinkedBlockingQueue<>();
    private final BlockingQueue<Status> end = new LinkedBlockingQueue<>();
    private final NetworkThreads threads = NetworkThreads.ofClient();
    private final GrpcChannels channels =
            new GrpcChannels(InsecureChannelCredentials.create(), threads, new Dialer(null, threads), 64 << 20);
    private final ClientCall<LazilySerializedPayload, byte[]> call;
    volatile Metadata trailers;

    public RawGrpcPeer(String address, GrpcMethods.Method method) {
        call = channels.channel(address).newCall(method.client, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(byte[] bytes) {
                        answers.add(bytes);
                    }

                    @Override
                    public void onClose(Status status, Metadata received) {
                        trailers = received;
                        end.add(status);
                    }
                },
                new Metadata());
        call.request(2);
    }

    public RawGrpcPeer send(byte... bytes) {
        call.sendMessage(LazilySerializedPayload.of(bytes));
        return this;
    }

    public RawGrpcPeer finish() {
        call.halfClose();
        return this;
    }

    public Status end() throws InterruptedException {
        return RecordingInbound.next(end);
    }

    @Override
    public void close() {
        channels.close(500);
        threads.close(500);
    }
}
