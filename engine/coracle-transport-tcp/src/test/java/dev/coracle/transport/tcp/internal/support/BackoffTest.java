package dev.coracle.transport.tcp.internal.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BackoffTest {
    @Test
    void theLongestDelaysDoubleUpToTheirLimit() {
        Backoff backoff = new Backoff(bound -> bound - 1);
        assertThat(IntStream.generate(() -> backoff.nextDelayMillis(250)).limit(6))
                .containsExactly(100, 200, 250, 250, 250, 250);
        assertThat(backoff.nextDelayMillis()).isEqualTo(2_000);
    }
}
