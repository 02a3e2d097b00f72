package dev.coracle.internal.requests.retry;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RemoteResponseHandlerTest {
    private final List<Runnable> elsewhere = new ArrayList<>();
    private final List<String> received = new ArrayList<>();

    private void receive(CompletableFuture<byte[]> call) {
        new RemoteResponseHandler(elsewhere::add) {
            @Override
            protected void onReply(byte[] reply) {
                received.add("reply");
            }

            @Override
            protected void onError(Throwable error) {
                received.add("error");
            }
        }.expect(call);
    }

    @Test
    void aReplyThatOvertakesItsSenderIsNotDecodedOnTheSendersThread() {
        receive(CompletableFuture.completedFuture(new byte[0]));
        assertThat(received).isEmpty();

        elsewhere.forEach(Runnable::run);
        assertThat(received).containsExactly("reply");
    }

    @Test
    void errorsAndLaterRepliesChangeNoThread() {
        CompletableFuture<byte[]> later = new CompletableFuture<>();
        receive(CompletableFuture.failedFuture(new IOException()));
        receive(later);
        later.complete(new byte[0]);

        assertThat(received).containsExactly("error", "reply");
    }
}
