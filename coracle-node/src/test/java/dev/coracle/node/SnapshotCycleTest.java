package dev.coracle.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.raft.ConfState;
import dev.coracle.raft.SnapshotMetadata;
import org.junit.jupiter.api.Test;

class SnapshotCycleTest {
    private static final int ENTRY_BYTES = 1_000;

    private static SnapshotCycle cycle(int growthPercent) {
        NodeConfig config = NodeConfig.builder()
                .id(1)
                .clock(() -> 0)
                .snapshotEntries(100)
                .snapshotGrowthPercent(growthPercent)
                .build();
        return new SnapshotCycle(config, SnapshotMetadata.EMPTY);
    }

    /** Applies entries of a state that keeps them all, and returns how many bytes its snapshots took together. */
    private static long grow(SnapshotCycle cycle, long stateBytes) {
        long written = 0;
        long index = 0;
        for (long state = 0; state < stateBytes; state += ENTRY_BYTES) {
            index++;
            cycle.count(ENTRY_BYTES);
            if (cycle.isDue(0)) {
                cycle.begin();
                cycle.advanceTo(new SnapshotMetadata(index, 1, ConfState.EMPTY), state);
                assertThat(cycle.finish(index)).isEmpty();
                written += state;
            }
        }
        return written;
    }

    @Test
    void aGrowingStateIsNotWrittenAgainAndAgain() {
        long state = 30 * SnapshotCycle.SMALL_BYTES;
        long small = SnapshotCycle.SMALL_BYTES * SnapshotCycle.SMALL_BYTES / (100 * ENTRY_BYTES);
        assertThat(grow(cycle(50), state)).isLessThan(3 * state + small);
        assertThat(grow(cycle(0), state)).isGreaterThan(100 * state);
    }

    @Test
    void onlyDefaultLimitsWaitForTheLogToGrow() {
        assertThat(entriesUntilDue(NodeConfig.builder().snapshotEntries(100))).isEqualTo(100);
        assertThat(entriesUntilDue(NodeConfig.builder().snapshotEntries(50_000)))
                .isEqualTo(50_000);
        assertThat(entriesUntilDue(NodeConfig.builder().snapshotBytes(7 * ENTRY_BYTES)))
                .isEqualTo(7);
        assertThat(entriesUntilDue(NodeConfig.builder())).isEqualTo(500_000);
    }

    private static int entriesUntilDue(NodeConfig.Builder config) {
        SnapshotCycle cycle = new SnapshotCycle(config.id(1).build(), SnapshotMetadata.EMPTY);
        cycle.advanceTo(new SnapshotMetadata(1, 1, ConfState.EMPTY), 1_000_000L * ENTRY_BYTES);
        int entries = 0;
        for (; !cycle.isDue(0); entries++) {
            cycle.count(ENTRY_BYTES);
        }
        return entries;
    }

    @Test
    void aSmallStateIsWrittenAsOftenAsTheEntriesSay() {
        SnapshotCycle cycle = cycle(50);
        cycle.advanceTo(new SnapshotMetadata(1, 1, ConfState.EMPTY), SnapshotCycle.SMALL_BYTES);
        for (int i = 0; i < 100; i++) {
            assertThat(cycle.isDue(0)).isFalse();
            cycle.count(1);
        }
        assertThat(cycle.isDue(0)).isTrue();
    }
}
