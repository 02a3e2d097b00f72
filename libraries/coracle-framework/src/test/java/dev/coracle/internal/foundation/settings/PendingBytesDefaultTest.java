package dev.coracle.internal.foundation.settings;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Heap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PendingBytesDefaultTest {
    @ParameterizedTest
    @CsvSource({"0, 64", "128, 16", "512, 64", "8192, 64"})
    void followsTheHeapUpToALimit(long heapMebibytes, long expectedMebibytes) {
        assertThat(PendingBytesDefault.of(new Heap(heapMebibytes << 20, true, 0), 1 << 20))
                .isEqualTo(expectedMebibytes << 20);
    }

    @ParameterizedTest
    @CsvSource({"16, 24", "48, 64", "64, 64", "256, 256"})
    void onlyASmallLimitGetsAReserve(long mebibytes, long expectedMebibytes) {
        assertThat(PendingBytesDefault.withReserve(mebibytes << 20)).isEqualTo(expectedMebibytes << 20);
    }

    @Test
    void admitsTwoOfTheLargestCommands() {
        assertThat(PendingBytesDefault.of(new Heap(64 << 20, true, 0), 8 << 20))
                .isEqualTo(2 * ((8 << 20) + PendingBytesDefault.OVERHEAD_BYTES));
    }
}
