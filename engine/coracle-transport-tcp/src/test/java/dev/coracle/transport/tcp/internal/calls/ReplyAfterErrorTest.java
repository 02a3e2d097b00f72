package dev.coracle.transport.tcp.internal.calls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.transport.tcp.internal.wire.CallPart;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReplyAfterErrorTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anErrorInOneFrameDoesNotStopTheNext(boolean alone) {
        AtomicInteger frames = new AtomicInteger();
        ResponseBatcher batcher = new ResponseBatcher(Runnable::run, () -> true, frame -> {
            if (frames.incrementAndGet() == 1) {
                throw new OutOfMemoryError("on purpose");
            }
        });

        assertThatThrownBy(() -> batcher.send(List.of(CallPart.waiting(1)), alone))
                .hasMessage("on purpose");
        batcher.send(List.of(CallPart.waiting(2)), alone);

        assertThat(frames).hasValue(2);
    }
}
