package dev.coracle.internal.requests.effects;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.Clock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TurnTimeLimitTest {
    private static final class ManualClock implements Clock {
        long elapsedMillis = 7_000;
        long cpuMillis = 300;

        @Override
        public long nanoTime() {
            return elapsedMillis * 1_000_000;
        }

        @Override
        public long threadCpuNanos() {
            return cpuMillis * 1_000_000;
        }
    }

    @ParameterizedTest
    @CsvSource({"9, 9, false", "10, 10, true", "49, 9, false", "30, 10, true", "50, 0, true"})
    void endsAfter10MillisOfCpuTimeOr50MillisInAll(long elapsedMillis, long cpuMillis, boolean isReached) {
        ManualClock clock = new ManualClock();
        TurnTimeLimit limit = new TurnTimeLimit(clock);

        for (int millis = 1; millis <= elapsedMillis; millis++) {
            assertThat(limit.isReached()).as("before millisecond %d", millis).isFalse();
            clock.elapsedMillis++;
            clock.cpuMillis += millis > elapsedMillis - cpuMillis ? 1 : 0;
        }

        assertThat(limit.isReached()).isEqualTo(isReached);
    }
}
