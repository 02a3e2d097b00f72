package dev.coracle.transport.grpc;

import dev.coracle.contracts.RecordingInbound;
import dev.coracle.transport.grpc.internal.dial.Dialer;
import dev.coracle.transport.grpc.internal.frames.FrameConnection;
import dev.coracle.transport.grpc.internal.support.NetworkThreads;
import dev.coracle.transport.grpc.internal.wire.GrpcMethods;
import dev.coracle.transport.grpc.internal.wire.HandshakeReply;
import dev.coracle.transport.grpc.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.grpc.internal.wire.SnapshotReply;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;

/** Somebody who calls a node and says whatever a test wants. */
public final class RawPeer implements AutoCloseable {
    public final BlockingQueue<byte[]> answers = new LinkedBlockingQueue<>();
    public final BlockingQueue<Status> end = new LinkedBlockingQueue<>();
    private final NetworkThreads threads = NetworkThreads.ofNode(1, 0, false);
    private final Dialer dialer = new Dialer(InsecureChannelCredentials.create(), threads, 64 << 20, 4);
    private final ClientCall<LazilySerializedPayload, byte[]> call;

    /** One that calls over gRPC. */
    public RawPeer(String address, GrpcMethods.Method method) {
        this(dialer -> dialer.channel(address).newCall(method.client, CallOptions.DEFAULT));
    }

    private RawPeer(Function<Dialer, ClientCall<LazilySerializedPayload, byte[]>> opener) {
        call = opener.apply(dialer);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(byte[] bytes) {
                        answers.add(bytes);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        end.add(status);
                    }
                },
                new Metadata());
        call.request(1_000);
    }

    /** One that sends frames without gRPC. */
    public static RawPeer framed(String address) {
        return new RawPeer(
                dialer -> dialer.newFramedCall(address, null, FrameConnection.PREFACE, 64 << 20, Runnable::run));
    }

    public RawPeer send(LazilySerializedPayload payload) {
        call.sendMessage(payload);
        return this;
    }

    public RawPeer send(byte... bytes) {
        return send(LazilySerializedPayload.of(bytes));
    }

    public RawPeer finish() {
        call.halfClose();
        return this;
    }

    public HandshakeReply answer() throws Exception {
        return HandshakeReply.CODEC.decode(RecordingInbound.next(answers));
    }

    public SnapshotReply snapshotAnswer() throws Exception {
        return SnapshotReply.CODEC.decode(RecordingInbound.next(answers));
    }

    /** Breaks the connection off. */
    public void breakOff() {
        call.cancel("broken off by a test", null);
    }

    public Status end() throws InterruptedException {
        return RecordingInbound.next(end);
    }

    @Override
    public void close() {
        dialer.close(500);
        threads.close(500);
    }
}
