package dev.coracle.transport.tcp;

import dev.coracle.contracts.RecordingInbound;
import dev.coracle.transport.tcp.internal.dial.Dialer;
import dev.coracle.transport.tcp.internal.frames.ClientFrameStream;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.HandshakeReply;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.tcp.internal.wire.SnapshotReply;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** Somebody who calls a node and says whatever a test wants. */
public final class RawPeer implements AutoCloseable {
    public final BlockingQueue<byte[]> answers = new LinkedBlockingQueue<>();
    public final BlockingQueue<CallStatus> end = new LinkedBlockingQueue<>();
    private final NetworkThreads threads = NetworkThreads.ofNode(1, false);
    private final Dialer dialer;
    private final ClientFrameStream call;

    public RawPeer(String address, byte[] preface) {
        this(Security.PLAINTEXT, address, preface);
    }

    public RawPeer(Security security, String address, byte[] preface) {
        dialer = new Dialer(security.channel(), threads);
        call = dialer.newStream(address, null, preface, 64 << 20, Runnable::run);
        for (int i = 0; i < 1_000; i++) {
            call.request();
        }
        call.start(new ClientFrameStream.Listener() {
            @Override
            public void onMessage(byte[] bytes) {
                answers.add(bytes);
            }

            @Override
            public void onClose(CallStatus status) {
                end.add(status);
            }
        });
    }

    public RawPeer send(LazilySerializedPayload payload) {
        call.send(payload);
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
        call.cancel();
    }

    public CallStatus end() throws InterruptedException {
        return RecordingInbound.next(end);
    }

    @Override
    public void close() {

        threads.close(500);
    }
}
