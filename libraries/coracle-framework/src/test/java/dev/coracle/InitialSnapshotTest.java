package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.codec.Dialect;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.testsupport.Await;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A member never replays commands into a state that has outlived its process. */
@Timeout(60)
@Tag("slow")
class InitialSnapshotTest {
    private static final byte[] MARKED_UNCHANGED = {1};

    /** Keeps a sum outside the instance, and records the calls that it receives. */
    private static class Sum implements StateMachine<Long, Long> {
        final List<String> calls = new CopyOnWriteArrayList<>();
        final AtomicLong external;
        final AtomicLong failures = new AtomicLong();
        boolean failsTrial;
        int padding;
        volatile boolean failsSnapshots;
        volatile CompletableFuture<Boolean> mayWrite = CompletableFuture.completedFuture(true);

        Sum(AtomicLong external) {
            this.external = external;
        }

        long value() {
            return external.get();
        }

        @Override
        public Long apply(Long number) {
            calls.add("apply");
            return external.addAndGet(number);
        }

        @Override
        public PinnedState snapshot() {
            boolean isTrial = !calls.contains("restore") && !calls.contains("snapshot");
            if (isTrial ? failsTrial : failsSnapshots) {
                failures.incrementAndGet();
                throw new IllegalStateException("no snapshots");
            }
            calls.add("snapshot");
            long sum = value();
            return out -> {
                if (!isTrial) {
                    mayWrite.join();
                }
                new DataOutputStream(out).writeLong(sum);
                out.write(new byte[padding]);
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            calls.add("restore");
            external.set(new DataInputStream(in).readLong());
        }
    }

    private static final class ActiveSum extends Sum implements ActiveStateMachine<Long, Long> {
        ActiveSum(AtomicLong external) {
            super(external);
        }

        @Override
        public Long apply(Long number, Effects<Long> effects) {
            return apply(number);
        }

        @Override
        public Long apply(Long number, EntryInfo entry) {
            return apply(number);
        }
    }

    private final AtomicLong external = new AtomicLong();

    @TempDir
    Path root;

    private RaftBuilder<Long, Long, Sum> builder(String name, Sum machine) {
        return Raft.builder(machine, Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .segmentBytes(64 << 10)
                .tickInterval(Duration.ofMillis(20))
                .requestTimeout(Cluster.PATIENCE)
                .dataDirectory(root.resolve(name));
    }

    private static Sum failing(AtomicLong external) {
        Sum machine = new Sum(external);
        machine.failsSnapshots = true;
        return machine;
    }

    private void assertRestartHas(long sum) throws Exception {
        Sum machine = new Sum(external);
        try (var raft = builder("a", machine).start()) {
            assertThat(raft.read(Sum::value).join()).isEqualTo(sum);
        }
        assertThat(machine.calls).startsWith("restore").doesNotContain("snapshot");
    }

    @ParameterizedTest
    @EnumSource(names = {"NATIVE", "RAFT_RS"})
    void aRestartRestoresBeforeItReplays(Dialect dialect) throws Exception {
        Sum machine = new Sum(external);
        try (var raft = builder("a", machine).dialect(dialect).start()) {
            raft.propose(10L).join();
        }
        assertThat(machine.calls).containsExactly("snapshot", "restore", "snapshot", "apply");
        assertRestartHas(10);
    }

    @Test
    void aFounderThatHasLostItsSnapshotsRestoresItsInitialState() throws Exception {
        external.set(7);
        try (var raft = builder("a", new Sum(external)).start()) {
            raft.propose(10L).join();
        }
        Path copy = root.resolve("a/initial-snapshot");
        assertThat(HexFormat.of().formatHex(Files.readAllBytes(copy))).isEqualTo("0100000000000000079b11da00");
        for (int run = 0; run < 2; run++) {
            try (var snapshots = Files.list(root.resolve("a/snap"))) {
                for (Path file : snapshots.toList()) {
                    Files.delete(file);
                }
            }
            try (var raft = builder("a", new Sum(external)).start()) {
                assertThat(raft.read(Sum::value).join()).isEqualTo(17);
            }
        }
        assertRestartHas(17);
    }

    @Test
    void aSlowSnapshotDelaysTheFirstCommandButNotTheStart() throws Exception {
        Sum machine = new Sum(external);
        machine.mayWrite = new CompletableFuture<>();
        try (var raft = builder("a", machine).start()) {
            CompletableFuture<Long> first = raft.propose(10L);
            Await.until("the warning", () -> raft.status().warnings().toString().contains("its first snapshot"));
            assertThat(machine.calls).containsExactly("snapshot", "restore", "snapshot");
            machine.mayWrite.complete(true);
            assertThat(first.join()).isEqualTo(10);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"NATIVE", "RAFT_RS"})
    void aJoinerDiscardsItsOwnState(Dialect dialect) throws Exception {
        try (var leader = builder("a", new Sum(external)).dialect(dialect).start()) {
            Sum used = new Sum(new AtomicLong(999));
            try (var joiner = builder("b", used).join(leader.raftAddress()).start()) {
                leader.propose(10L).join();
                assertThat(joiner.read(Sum::value).join()).isEqualTo(10);
                joiner.leave().join();
            }
            assertThat(used.calls).containsExactly("restore", "apply");
            try (var again = builder("c", used).join(leader.raftAddress()).start()) {
                assertThat(again.read(Sum::value).join()).isEqualTo(10);
            }
        }
    }

    @Test
    void aJoinerReplaysTheLogOfALeaderWithoutASnapshotAndThenTakesOne() throws Exception {
        try (var leader = builder("b", failing(new AtomicLong())).start()) {
            Sum machine = new Sum(external);
            try (var joiner = builder("a", machine)
                    .learner(true)
                    .join(leader.raftAddress())
                    .start()) {
                leader.propose(10L).join();
                leader.propose(5L).join();
                assertThat(joiner.read(Sum::value).join()).isEqualTo(15);
            }
            assertThat(machine.calls).containsExactly("snapshot", "restore", "apply", "snapshot", "apply");
            assertRestartHas(15);

            // An instance without a copy of its initial state cannot be reset for another replay.
            Sum used = failing(new AtomicLong());
            used.failsTrial = true;
            try (var other = Raft.builder(used, Codec.int64(), Codec.int64())
                    .raftAddress("127.0.0.1:0")
                    .requestTimeout(Cluster.PATIENCE)
                    .inMemory()
                    .start()) {
                other.propose(1L).join();
            }
            assertThatThrownBy(() -> builder("c", used)
                            .learner(true)
                            .join(leader.raftAddress())
                            .start())
                    .hasMessageContaining("create a new instance");
        }
    }

    @Test
    void aFailedSnapshotStopsNothingAndIsRetried() throws Exception {
        Sum machine = failing(external);
        try (var raft = builder("a", machine).start()) {
            assertThat(raft.propose(10L).join()).isEqualTo(10);
            assertThat(raft.status().warnings()).anyMatch(warning -> warning.contains("no snapshots"));
            machine.failsSnapshots = false;
            Await.until("a snapshot", () -> raft.status().firstIndex() > 1);
        }
        assertRestartHas(10);
    }

    @Test
    void aRestartAfterAFailedSnapshotRestoresTheCopyOfTheInitialState() throws Exception {
        try (var raft = builder("a", failing(external)).start()) {
            raft.propose(10L).join();
        }
        try (var raft = builder("a", new Sum(external)).start()) {
            assertThat(raft.read(Sum::value).join()).isEqualTo(10);
        }
    }

    @Test
    void aFounderThatCannotSaveItsInitialStateIsRefused() throws Exception {
        Sum machine = new Sum(external);
        machine.failsTrial = true;
        assertThatThrownBy(() -> builder("a", machine).start())
                .hasMessageContainingAll("failed on the initial state", "no snapshots");
        assertThat(root.resolve("a/initial-snapshot")).hasBinaryContent(MARKED_UNCHANGED);
        try (var raft = builder("a", new Sum(external)).start()) {
            raft.propose(10L).join();
        }
        assertRestartHas(10);
    }

    @Test
    void aFounderIsMarkedBeforeItsStateMachineRuns() throws Exception {
        Sum machine = new Sum(external) {
            @Override
            public PinnedState snapshot() {
                if (calls.isEmpty()) {
                    assertThat(root.resolve("a/initial-snapshot")).hasBinaryContent(MARKED_UNCHANGED);
                }
                return super.snapshot();
            }
        };
        try (var raft = builder("a", machine).start()) {
            raft.propose(10L).join();
        }
        assertThat(machine.calls).containsExactly("snapshot", "restore", "snapshot", "apply");
    }

    @Test
    void aRefusedFounderIsRefusedAgainAlthoughItHasReceivedCommands() throws Exception {
        writeDirectoryOfEarlierRelease();
        external.set(0);
        Files.write(root.resolve("a/initial-snapshot"), MARKED_UNCHANGED);
        Sum machine = failing(external);
        machine.failsTrial = true;
        assertThatThrownBy(() -> builder("a", machine).start().close())
                .hasMessageContaining("failed on the initial state");
        try (var raft = builder("a", new Sum(external)).start()) {
            assertThat(raft.read(Sum::value).join()).isEqualTo(15);
        }
    }

    @Test
    void commandsWaitForTheSnapshotIfTheCopyCannotBeStored() throws Exception {
        Path copy = root.resolve("a/initial-snapshot");
        Sum machine = new Sum(external) {
            @Override
            public PinnedState snapshot() {
                if (copy.toFile().isFile()) {
                    assertThat(copy.toFile().delete() && copy.toFile().mkdir()).isTrue();
                }
                return super.snapshot();
            }
        };
        machine.failsSnapshots = true;
        try (var raft = builder("a", machine).start()) {
            CompletableFuture<Long> first = raft.propose(10L);
            Await.until(
                    "the warning",
                    () -> first.isDone() || raft.status().warnings().toString().contains("its first snapshot"));
            long failures = machine.failures.get();
            Await.until("a retry", () -> machine.failures.get() > failures);
            assertThat(machine.calls).doesNotContain("apply");
            machine.failsSnapshots = false;
            assertThat(first.join()).isEqualTo(10);
        }
        assertRestartHas(10);
    }

    @Test
    void commandsWaitForTheSnapshotOfAnInitialStateThatIsTooLargeToCopy() throws Exception {
        for (int run = 0; run < 2; run++) {
            Sum machine = failing(external);
            machine.padding = 1 << 20;
            try (var raft = builder("a", machine).start()) {
                var unused = raft.propose(0L);
                Await.until(
                        "the warning", () -> raft.status().warnings().toString().contains("its first snapshot"));
                long failures = machine.failures.get();
                Await.until("a retry", () -> machine.failures.get() > failures);
                assertThat(machine.calls).doesNotContain("apply");
                if (run == 1) {
                    machine.failsSnapshots = false;
                    assertThat(raft.propose(10L).join()).isEqualTo(10);
                }
            }
        }
        assertRestartHas(10);
    }

    @Test
    void aJoinRetriesAFailedSnapshot() throws Exception {
        external.set(7);
        Sum machine = failing(external);
        try (var leader = builder("a", machine).start()) {
            leader.propose(10L).join();
            machine.failsSnapshots = false;
            try (var joiner = builder("b", new Sum(new AtomicLong()))
                    .join(leader.raftAddress())
                    .start()) {
                assertThat(joiner.read(Sum::value).join()).isEqualTo(17);
            }
        }
    }

    @Test
    void anExistingDirectoryIsReplayedAndThenTakesASnapshot() throws Exception {
        writeDirectoryOfEarlierRelease();
        Sum machine = new Sum(external);
        try (var raft = builder("a", machine).start()) {
            assertThat(raft.propose(1L).join()).isEqualTo(16);
        }
        assertThat(machine.calls).containsExactly("snapshot", "restore", "apply", "apply", "snapshot", "apply");
        assertRestartHas(16);
    }

    @Test
    void anExistingDirectoryRunsAlthoughNoSnapshotSucceeds() throws Exception {
        writeDirectoryOfEarlierRelease();
        Files.createFile(root.resolve("a/initial-snapshot"));
        Sum machine = failing(external);
        machine.failsTrial = true;
        try (var raft = builder("a", machine).start()) {
            assertThat(raft.propose(1L).join()).isEqualTo(16);
        }
    }

    @Test
    void aWronglySkippedEntryIsNotSavedInTheFirstSnapshot() throws Exception {
        String entry = writeDirectoryOfEarlierRelease();
        try (var raft = builder("a", new Sum(new AtomicLong())).skipEntry(entry).start()) {
            assertThat(raft.propose(1L).join()).isEqualTo(11);
        }
        try (var raft = builder("a", new Sum(new AtomicLong())).start()) {
            assertThat(raft.read(Sum::value).join()).isEqualTo(16);
        }
    }

    @Test
    void theInitialSnapshotDoesNotRuleOutEffects() throws Exception {
        try (var raft = builder("a", new Sum(external)).start()) {
            Await.until("a snapshot", () -> raft.status().firstIndex() > 1);
        }
        try (var raft = builder("a", new ActiveSum(external)).start()) {
            assertThat(raft.propose(1L).join()).isEqualTo(1);
        }
    }

    /** Logs the commands 10 and 5 without a snapshot, and returns the ID of the second one's entry. */
    private String writeDirectoryOfEarlierRelease() throws Exception {
        String entry;
        try (var raft = builder("a", failing(new AtomicLong())).start()) {
            raft.propose(10L).join();
            raft.propose(5L).join();
            entry = Long.toHexString(Internals.engine(raft).context().identity().clusterId()) + ":"
                    + raft.status().lastIndex();
            // The next entry carries the commit index to the disk.
            raft.openSession().join();
        }
        Files.delete(root.resolve("a/initial-snapshot"));
        return entry;
    }
}
