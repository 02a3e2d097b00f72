package dev.coracle.transport.grpc.internal.dial;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.transport.grpc.internal.frames.FrameConnection;
import dev.coracle.transport.grpc.internal.support.NetworkThreads;
import io.grpc.ClientCall;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Metadata;
import io.grpc.Status;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class DialerTest {
    /** Netty would log stack traces for a socket that its terminated event loop rejects. */
    @Test
    @Timeout(60)
    void aConnectionAttemptAfterCloseFailsBeforeItCreatesASocket() throws Exception {
        NetworkThreads threads = NetworkThreads.ofClient();
        Dialer dialer = new Dialer(InsecureChannelCredentials.create(), threads, 1024, 1);
        dialer.close(1_000);
        threads.close(1_000);
        CompletableFuture<Status> outcome = new CompletableFuture<>();
        try (ServerSocket peer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String address = "127.0.0.1:" + peer.getLocalPort();
            dialer.newFramedCall(address, null, FrameConnection.CALLS, 1024, Runnable::run)
                    .start(
                            new ClientCall.Listener<>() {
                                @Override
                                public void onClose(Status status, Metadata trailers) {
                                    outcome.complete(status);
                                }
                            },
                            new Metadata());
            assertThat(outcome.get().getCause()).isInstanceOf(ClosedChannelException.class);
        }
    }
}
