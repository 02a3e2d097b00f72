package dev.coracle.transport.tcp.internal.dial;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.transport.tcp.internal.frames.ClientFrameStream;
import dev.coracle.transport.tcp.internal.frames.FrameConnection;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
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
        Dialer dialer = new Dialer(null, threads);

        threads.close(1_000);
        CompletableFuture<CallStatus> outcome = new CompletableFuture<>();
        try (ServerSocket peer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String address = "127.0.0.1:" + peer.getLocalPort();
            dialer.newStream(address, null, FrameConnection.CALLS, 1024, Runnable::run)
                    .start(new ClientFrameStream.Listener() {
                        @Override
                        public void onMessage(byte[] bytes) {}

                        @Override
                        public void onClose(CallStatus status) {
                            outcome.complete(status);
                        }
                    });
            assertThat(outcome.get().cause()).isInstanceOf(ClosedChannelException.class);
        }
    }
}
