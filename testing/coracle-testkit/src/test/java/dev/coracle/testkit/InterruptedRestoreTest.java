package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.Codec;
import dev.coracle.LogStoreFactory;
import dev.coracle.StateMachine;
import dev.coracle.StoppedMember;
import dev.coracle.StoreRevisions;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.WalLogStore;
import dev.coracle.wal.WalOptions;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Interrupts a restore or a recovery at each of its disk operations, and checks that it can be repeated. */
@Tag("slow")
class InterruptedRestoreTest {
    private static final Path DATA = MemberFilePaths.DIRECTORY;
    private static final long NOW_MILLIS = 1_800_000_000_000L;
    private static final World REAL = World.real();

    /** The disk of one of three members, with a snapshot and further entries after it. */
    private static SimDisk survivor;

    private static byte[] backup;
    private static long lastIndex;

    private final Random random = new Random(1);

    private static final class Echo implements StateMachine<Long, Long> {
        @Override
        public Long apply(Long number) {
            return number;
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    @BeforeAll
    static void loseACluster() throws Exception {
        try (SimulatedCluster<Long, Long> cluster = new SimulatedCluster<>(
                1, Echo::new, Codec.int64(), Codec.int64(), builder -> builder.segmentBytes(16_384))) {
            for (int host = 0; host < 3; host++) {
                cluster.addHost();
            }
            for (int host = 0; host < 3; host++) {
                cluster.startFirst(host, 3);
            }
            cluster.run(Duration.ofSeconds(2));
            cluster.member(0).snapshot().join();
            cluster.member(0).propose(1L).join();
            survivor = cluster.internals().processes().host(0).disk().copy();
        }
        // Move the log to a path for which the test can configure a store with small files.
        survivor.process().rename(MemberFilePaths.LOG, DATA.resolve("log"));
        survivor.process().syncDirectory(DATA);
        try (StoppedMember member = open(survivor, 0)) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            member.backup(out);
            backup = out.toByteArray();
            lastIndex = member.last().index();
        }
    }

    private static World world(SimDisk disk, long millis) {
        return new World(() -> millis * 1_000_000, disk.process(), new Random(1), REAL.threads(), REAL.networks());
    }

    private static LogStoreFactory smallLog(World world) {
        return (log, snapshots) -> WalLogStore.open(
                world.disk(), log, (FileSnapshotStore) snapshots, WalOptions.DEFAULTS.withSegmentBytes(65_536));
    }

    private static StoppedMember open(SimDisk disk, long millis) throws Exception {
        World world = world(disk, millis);
        return FrameworkAccess.get().openMember(DATA, smallLog(world), world);
    }

    private static void restore(SimDisk disk) throws Exception {
        World world = world(disk, NOW_MILLIS);
        FrameworkAccess.get()
                .restoreMember(new ByteArrayInputStream(backup), DATA, StoreRevisions.LARGE, smallLog(world), world);
    }

    private static long recover(SimDisk disk, long millis) throws Exception {
        try (StoppedMember member = open(disk, millis)) {
            member.beginNewCluster();
            return member.last().term();
        }
    }

    private void endProcess(SimDisk disk, boolean powerFails) {
        if (powerFails) {
            disk.crash(random::nextInt);
        } else {
            disk.kill();
        }
        disk.clearFault();
    }

    private static void requireAlone(SimDisk disk) throws Exception {
        try (StoppedMember member = open(disk, 0)) {
            assertThat(member.members()).containsExactly(1L);
            assertThat(member.last().index()).isGreaterThan(lastIndex);
            assertThat(member.last().term()).isGreaterThanOrEqualTo(NOW_MILLIS);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestoreIsCompleteOrCanBeRepeated(boolean powerFails) throws Exception {
        boolean died = true;
        for (int operation = 1; died; operation++) {
            SimDisk disk = new SimDisk();
            disk.setFault(SimDisk.dyingAt(operation));
            died = catchThrowable(() -> restore(disk)) != null;
            endProcess(disk, powerFails);
            if (disk.process().exists(DATA.resolve("cluster"))) {
                assertThat(catchThrowable(() -> restore(disk))).hasMessageContaining("holds a member");
            } else {
                restore(disk);
            }
            requireAlone(disk);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecoveryCanBeRepeated(boolean powerFails) throws Exception {
        boolean died = true;
        for (int operation = 1; died; operation++) {
            SimDisk disk = survivor.copy();
            disk.setFault(SimDisk.dyingAt(operation));
            died = catchThrowable(() -> recover(disk, NOW_MILLIS)) != null;
            endProcess(disk, powerFails);
            recover(disk, NOW_MILLIS);
            requireAlone(disk);
        }
    }

    @Test
    void theFirstTermIsTheTimeUnlessTheStoredOneIsHigher() throws Exception {
        SimDisk disk = survivor.copy();
        assertThat(recover(disk, NOW_MILLIS)).isEqualTo(NOW_MILLIS);
        assertThat(recover(disk, 1_000)).isEqualTo(NOW_MILLIS + 100);
    }
}
