package dev.coracle.node.internal.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.NodeConfig;
import dev.coracle.node.NodeConfigs;
import dev.coracle.node.SharedLimits;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.SnapshotMetadata;
import org.junit.jupiter.api.Test;

class SnapshotScheduleTest {
    private static final int ENTRY_BYTES = 1_000;

    private static SnapshotSchedule schedule(int growthPercent) {
        NodeConfig config = NodeConfig.builder()
                .id(1)
                .clock(() -> 0)
                .snapshotEntries(100)
                .snapshotGrowthPercent(growthPercent)
                .build();
        return schedule(config, Long.MAX_VALUE, SnapshotMetadata.EMPTY);
    }

    private static SnapshotSchedule schedule(NodeConfig config, long spareBytes, SnapshotMetadata recovered) {
        LogSizeLimits logLimits = new LogSizeLimits(NodeConfigs.settingsOf(config), () -> spareBytes);
        logLimits.tick();
        return new SnapshotSchedule(NodeConfigs.settingsOf(config), logLimits, recovered);
    }

    /** Applies entries of a state that keeps them all, and returns how many bytes its snapshots took together. */
    private static long grow(SnapshotSchedule schedule, long stateBytes) {
        long written = 0;
        long index = 0;
        for (long state = 0; state < stateBytes; state += ENTRY_BYTES) {
            index++;
            schedule.count(ENTRY_BYTES);
            if (schedule.isDue(0)) {
                schedule.begin();
                schedule.advanceTo(new SnapshotMetadata(index, 1, ConfState.EMPTY), state);
                assertThat(schedule.finish(index)).isEmpty();
                written += state;
            }
        }
        return written;
    }

    @Test
    void snapshotsOfAGrowingStateBecomeRarer() {
        long state = 30 * SnapshotSchedule.SMALL_BYTES;
        long small = SnapshotSchedule.SMALL_BYTES * SnapshotSchedule.SMALL_BYTES / (100 * ENTRY_BYTES);
        assertThat(grow(schedule(50), state)).isLessThan(3 * state + small);
        assertThat(grow(schedule(0), state)).isGreaterThan(100 * state);
    }

    @Test
    void thePauseAfterAFailedSnapshotDoubles() {
        NodeConfig config = NodeConfig.builder()
                .id(1)
                .clock(() -> 0)
                .tickNanos(100)
                .electionTicks(10)
                .build();
        SnapshotSchedule schedule = schedule(config, Long.MAX_VALUE, SnapshotMetadata.EMPTY);
        long now = 0;
        for (long pause : new long[] {0, 1000, 2000, 4000}) {
            assertThat(schedule.isAttemptDue(now)).isEqualTo(pause == 0);
            assertThat(schedule.isAttemptDue(now + pause - 1)).isFalse();
            assertThat(schedule.isAttemptDue(now + pause)).isTrue();
            schedule.begin();
            now += 1_000_000;
            assertThat(schedule.isAttemptDue(now)).isFalse();
            assertThat(schedule.finish(1)).isEmpty();
        }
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

    @Test
    void aHostedGroupKeepsItsLogShortUnlessItIsBusyOrLarge() {
        assertThat(entriesUntilDue(hosted(), 0, 1_000_000)).isEqualTo(5_000);
        assertThat(entriesUntilDue(hosted(), 0, 100_000)).isEqualTo(10_000);
        assertThat(entriesUntilDue(hosted(), 0, 1_000)).isEqualTo(50_000);
        assertThat(entriesUntilDue(hosted(), 40_000_000, 1_000_000)).isEqualTo(20_000);

        assertThat(entriesUntilDue(hosted().snapshotEntries(100), 0, 1_000)).isEqualTo(100);
        assertThat(entriesUntilDue(hosted().snapshotEntries(9_000), 0, 1_000_000))
                .isEqualTo(9_000);
        assertThat(entriesUntilDue(hosted().checkpoints(true), 0, 1_000_000)).isGreaterThan(50_000);
        assertThat(entriesUntilDue(NodeConfig.builder(), 0, 1_000_000)).isEqualTo(50_000);
    }

    @Test
    void aHostedGroupsLogShrinksWithTheFreeSpaceIfASnapshotSavesAny() {
        long second = 1_000_000_000;
        assertThat(entriesUntilDue(hosted(), 512L * 700 * ENTRY_BYTES, 0, second))
                .isEqualTo(700);
        assertThat(entriesUntilDue(hosted(), 0, 0, second)).isEqualTo(66);
        assertThat(entriesUntilDue(hosted(), 0, 900L * ENTRY_BYTES, second)).isEqualTo(900);
        assertThat(entriesUntilDue(hosted(), 0, 0, second / 1_000)).isEqualTo(1_000);

        assertThat(entriesUntilDue(hosted().snapshotBytes(3_000L * ENTRY_BYTES), 0, 0, second))
                .isEqualTo(3_000);
        assertThat(entriesUntilDue(NodeConfig.builder(), 0, 0, second)).isEqualTo(50_000);
    }

    @Test
    void aRestoredSnapshotCountsAsMuchAsAWrittenOne() {
        SnapshotMetadata recovered = new SnapshotMetadata(1, 1, ConfState.EMPTY);
        SnapshotSchedule schedule = schedule(hosted().id(1).build(), Long.MAX_VALUE, recovered);
        for (int i = 0; i < 6_000; i++) {
            schedule.count(ENTRY_BYTES);
            assertThat(schedule.isDue(i * 1_000_000L)).isFalse();
        }
        schedule.onRestored(recovered, 40_000L * ENTRY_BYTES);
        assertThat(entriesUntilDue(schedule, 1_000_000)).isEqualTo(14_000);

        SnapshotMetadata received = new SnapshotMetadata(90_000, 1, ConfState.EMPTY);
        schedule.receive(received);
        schedule.onRestored(received, 60_000L * ENTRY_BYTES);
        assertThat(entriesUntilDue(schedule, 1_000_000)).isEqualTo(30_000);
    }

    private static NodeConfig.Builder hosted() {
        return NodeConfig.builder().sharedLimits(new SharedLimits(0, 1 << 20));
    }

    private static int entriesUntilDue(NodeConfig.Builder config) {
        return entriesUntilDue(config, 1_000_000L * ENTRY_BYTES, 0);
    }

    private static int entriesUntilDue(NodeConfig.Builder config, long stateBytes, long nanosPerEntry) {
        return entriesUntilDue(config, Long.MAX_VALUE, stateBytes, nanosPerEntry);
    }

    private static int entriesUntilDue(
            NodeConfig.Builder config, long spareBytes, long stateBytes, long nanosPerEntry) {
        SnapshotSchedule schedule = schedule(config.id(1).build(), spareBytes, SnapshotMetadata.EMPTY);
        schedule.advanceTo(new SnapshotMetadata(1, 1, ConfState.EMPTY), stateBytes);
        return entriesUntilDue(schedule, nanosPerEntry);
    }

    private static int entriesUntilDue(SnapshotSchedule schedule, long nanosPerEntry) {
        int entries = 0;
        for (; !schedule.isDue(entries * nanosPerEntry); entries++) {
            schedule.count(ENTRY_BYTES);
        }
        return entries;
    }

    @Test
    void snapshotsOfASmallStateFollowTheEntryLimit() {
        SnapshotSchedule schedule = schedule(50);
        schedule.advanceTo(new SnapshotMetadata(1, 1, ConfState.EMPTY), SnapshotSchedule.SMALL_BYTES);
        for (int i = 0; i < 100; i++) {
            assertThat(schedule.isDue(0)).isFalse();
            schedule.count(1);
        }
        assertThat(schedule.isDue(0)).isTrue();
    }
}
